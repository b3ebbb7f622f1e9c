// Package raftclustertest runs grains in the processes of package raftactortest: in fake time, with
// faults, and without a port. docs/programming/testing.md is the guide.
//
//	type Fleet = raftactortest.Fleet[*cluster.Cluster]
//	raftactortest.Run(t, 1, raftclustertest.Durable(accounts), func(t *testing.T, f *Fleet) {
//		account := bank.GetAccountGrainClient(f.Process(1).App(), "ann")
//		...
//		f.Advance(30 * 24 * time.Hour) // the reminders arrive
//		...
//	})
//
// A program with its own options or configuration calls [Start] in place of StartMember.
//
// # Design
//
// Proto.Actor's remoting listens on a real port, and has no option for a different listener, so
// this package replaces it (remoting.go). The messages are encoded as remoting encodes them, and
// travel on the simulated network, where the test's partitions and kills affect them. The provider,
// its groups and its stores are the real ones.
//
// Gossip stays local to each process, because its loop would keep running while a test skips a
// month. The provider does not use gossip.
package raftclustertest
