// Package dial connects raftctl to running processes, and finds their groups.
//
// A command embeds the flags that it needs, such as [Connection] or [OneGroup].
// [Connection.Connect] passes it [Processes], which caches the groups that each process has listed.
// [Processes.Client] returns a client of one group. [Processes.Discover] finds all groups for the
// flag --all, and surveys each one.
//
// An address may lead to a different cluster. ambiguity.go checks the addresses in --at, and
// strangers.go checks those that members advertise.
package dial
