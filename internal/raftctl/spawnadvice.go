package raftctl

// A store does not record whether its program calls Open or raft.Spawn, nor which transport it
// uses. The offline commands therefore print the advice for both.

// nextSteps is the heading of the steps for a new group.
const nextSteps = "Next steps with Open or OpenMachine:"

// describeSpawning prints the steps to start a new group with raft.Spawn. Spawn rejects
// Config.Members that differ from the stored initial members, and a restored or salvaged group
// stores only one member.
func (p *printer) describeSpawning(first string) {
	p.line("\nNext steps with raft.Spawn:\n"+
		"1. If the old group still runs, stop all its members. Spawn does not check that.\n"+
		"2. Spawn %s without Config.Members, at this and each later start.\n"+
		"3. Spawn the other members without Config.Members, too, with new IDs and empty "+
		"directories. Call Client.AddMember and Client.Promote for each.", first)
}

// describeUncheckedGroups warns, at the end of a recovery's plan, that a group over Proto.Actor's
// remoting may still work. raftctl cannot send requests through remoting, and an open port does not
// prove that a group works.
func (p *printer) describeUncheckedGroups() {
	p.line("\nThis command cannot check whether a group of raft.Spawn still works over " +
		"Proto.Actor's remoting, or over a transport of your own. A recovery would lose its " +
		"newer commands. To check, send a command or call Client.Ready in each process that " +
		"still runs, and wait for up to a minute. If one call succeeds, the group works: do not " +
		"recover it.")
}

// describeRespawning prints the steps for the members of raft.Spawn that a repair has emptied.
func (p *printer) describeRespawning() {
	p.line("With raft.Spawn, a member without data does not return by itself. Spawn it without " +
		"Config.Members, or it may bootstrap an empty group. Then call Client.ReplaceMember and " +
		"Client.Promote at another member.")
}
