package node

// Recover bootstraps a new group from the log of one member, after its group has lost its quorum
// permanently. The group id is a [GroupID.Successor] of the old one, or random. The member becomes
// the only voter, and all entries of its log are committed. No node may use the log during the
// call. The caller must make the writes durable atomically. To use no index of the old group
// again, the driver sends [Jump] at the next start.
func Recover(log Log, id ID, group GroupID) error {
	var members membership
	if err := members.load(log); err != nil {
		return err
	}
	m, _ := members.newest.configuration.Member(id)
	m.ID, m.Suffrage, m.Incarnation = id, Voter, log.Incarnation()
	c := NewConfiguration(m)
	c.Group, c.Version = group, members.newest.configuration.Version
	// The new term distinguishes the entry from the entries of the old group.
	term, index := log.HardState().Term+1, log.LastIndex()+1
	if err := log.Append([]Entry{{
		Index: index, Term: term, Time: log.Time(), Kind: EntryConfiguration, Data: c.Encode(),
	}}); err != nil {
		return err
	}
	log.SetCommit(index) // so that the member has the new group id from the start
	return log.SetHardState(HardState{Term: term})
}
