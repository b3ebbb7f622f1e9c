package catchup

// A subscriber's cursor is a position in the log, and is meaningless without the group's ID. But a
// member can have a leader before it knows that ID. For example, a new group gets its ID only after
// the first election. A new member also follows the leader before its own addition is committed.
//
// Every cursor begins with a linearizable read, so linearizable reads wait for the ID. Local reads
// do not wait.

// AwaitsGroupID reports whether a member with a leader is about to learn the ID of its group.
func (t *Tracker) AwaitsGroupID() bool {
	if t.group != 0 {
		return false
	}
	s := t.Node.Status()
	// A group that release 0.1 created gets no ID while any voter is down. It already contains
	// commands, so its reads must not wait. Its log identifies it: only in later releases does the
	// first leader write a configuration at index 2.
	isMigrated := s.Configuration.Group == 0 && s.LastIndex > 1 && s.ConfigurationIndex != 2
	return s.Group == 0 && !isMigrated
}
