package offline

import (
	"fmt"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/node"
)

// A store does not record whether its program calls Open or raft.Spawn, nor which transport it
// uses. The offline commands therefore print the advice for both.

// NextSteps is the heading of the steps for a new group.
const NextSteps = "Next steps with Open or OpenMachine:"

// describeSpawning prints the steps to start a new group with raft.Spawn. Spawn rejects
// Config.Members that differ from the stored initial members, and a restored or salvaged group
// stores only one member.
func describeSpawning(out *print.Printer, first string) {
	out.Line("\nNext steps with raft.Spawn:\n"+
		"1. If the old group still runs, stop all its members. Spawn does not check that.\n"+
		"2. Spawn %s without Config.Members, at this and each later start.\n"+
		"3. Spawn the other members without Config.Members, too, with new IDs and empty "+
		"directories. Call Client.AddMember and Client.Promote for each.", first)
}

// describeUncheckedGroups warns, at the end of a recovery's plan, that a group over Proto.Actor's
// remoting may still work. raftctl cannot send requests through remoting, and an open port does not
// prove that a group works.
func describeUncheckedGroups(out *print.Printer) {
	out.Line("\nThis command cannot check whether a group of raft.Spawn still works over " +
		"Proto.Actor's remoting, or over a transport of your own. A recovery would lose its " +
		"newer commands. To check, send a command or call Client.Ready in each process that " +
		"still runs, and wait for up to a minute. If one call succeeds, the group works: do not " +
		"recover it.")
}

// describeRespawning prints the steps for the members of raft.Spawn that a repair has emptied.
func describeRespawning(out *print.Printer) {
	out.Line("With raft.Spawn, a member without data does not return by itself. Spawn it without " +
		"Config.Members, or it may bootstrap an empty group. Then call Client.ReplaceMember and " +
		"Client.Promote at another member.")
}

// DescribeJoining prints how members join a new group. Members of the old configuration may come
// back, so their IDs are not used again.
func DescribeJoining(out *print.Printer, first node.ID, old node.Configuration) {
	last := first
	for _, m := range old.Members {
		last = max(last, m.ID)
	}
	out.Line("2. Start the other members as new ones: with directories without data of this "+
		"group, with the address of member %d as Options.Join, and with Options.ID from %d on. "+
		"Those with Options.Founders keep their IDs, which must differ from %[1]d. They need "+
		"that Join, too, unless Founders has the address: otherwise they may bootstrap an empty "+
		"group. Start member %[1]d first.\n"+
		"A member of the old group that comes back cannot join the new one. When they meet, "+
		"it stops serving, and reports SUPERSEDED and GROUP_CONFLICT.", first, last+1)
	describeSpawning(out, fmt.Sprint("member ", first))
}

// DescribeJoiningAll prints how members join many new groups.
func DescribeJoiningAll(out *print.Printer) {
	out.Line("2. Start the other processes with directories without data of these groups. Add " +
		"the addresses of step 1 to their Options.Join, unless their Options.Founders has them: " +
		"otherwise founders may bootstrap empty groups.\n" +
		"A member of an old group that comes back cannot join the new one. When they meet, it " +
		"stops serving, and reports SUPERSEDED and GROUP_CONFLICT.")
	describeSpawning(out, "the only member of each new group")
}
