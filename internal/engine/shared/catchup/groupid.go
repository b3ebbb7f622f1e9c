package catchup

// A member can have a leader before it knows its group's ID: a new group elects a leader before it
// gets an ID, and a new member follows the leader before the entry that adds the member is
// committed. A log position is meaningless without the group ID, so linearizable reads wait for the
// ID. Every cursor (a subscriber's position in the log) begins with a linearizable read. Local
// reads do not wait.

// AwaitsGroupID reports whether a member with a leader is about to learn the ID of its group.
func (t *Tracker) AwaitsGroupID() bool {
	if t.group != 0 {
		return false
	}
	s := t.Node.Status()
	// Do not wait in a group that release 0.1 created: it already contains commands, and gets no ID
	// while any voter is down. Its log lacks the configuration at index 2, which the first leader
	// writes in all later releases.
	isMigrated := s.Configuration.Group == 0 && s.LastIndex > 1 && s.ConfigurationIndex != 2
	return s.Group == 0 && !isMigrated
}
