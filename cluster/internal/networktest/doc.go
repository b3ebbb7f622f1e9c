// Package networktest tests Proto.Actor's remoting between real processes that have names and
// latency. Three members and a client run under load, once as raft actors and once as a cluster of
// grains, while they restart, are killed, and have their hosts replaced. It needs Linux.
//
//	go test ./internal/networktest -every -v -timeout 0
//
// Without -every, it runs a short form.
package networktest
