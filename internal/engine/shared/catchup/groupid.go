package catchup

// A new group elects its leader before it has an ID, and a new member follows its leader before the
// entry that adds it is committed. A position in the log means nothing without that ID, so a
// linearizable read waits for it. All cursors begin with such a read. Local reads do not wait.

// AwaitsGroupID reports whether a member with a leader is about to learn the ID of its group.
func (c *Tracker) AwaitsGroupID() bool {
	if c.group != 0 {
		return false
	}
	s := c.Node.Status()
	// A group of release 0.1 has commands, and no ID while one of its voters stays away. It lacks
	// the configuration at index 2, with which the first leader of any later group begins.
	isMigrated := s.Configuration.Group == 0 && s.LastIndex > 1 && s.ConfigurationIndex != 2
	return s.Group == 0 && !isMigrated
}
