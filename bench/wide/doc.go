// Command wide times each feature of raftactor through each of its interfaces, beside a baseline.
// The command bench compares one kind of load with other libraries. wide finds the calls that cost
// far more than their neighbors, or than the same work without raftactor. Run it in the directory
// bench:
//
//	go run ./wide -list
//	go run ./wide -run '^(propose|read)/' -rounds 11
//	go run ./wide -run '^watch/client/100$' -cpuprofile cpu.out
//	go run ./wide -quick
//
// # Reading the output
//
// Each line is a row, with the cost of one operation: a call, a command that all subscribers get,
// or an entry of a state. The function that adds the row explains its operation and its baseline.
// All members and clients run in this process, in actor systems of their own, and talk over
// loopback. A row's CPU time is therefore that of the whole group. It includes child processes such
// as raftctl, but the allocations do not.
//
// A row and its baseline take turns, and a ratio is the median of the rounds' own ratios. Above 1,
// the row costs more than its baseline. Allocations repeat well, and times do not: use eleven
// rounds, and distrust a ratio whose range includes 1. The ratio of wall times means something only
// on an idle host. A new store fills its next file in the background, which disturbs the first
// rounds of a suite. The rows state/1000000/ take minutes.
//
// With -quick, each row runs once on a tiny input. That proves only that the row works. Any failed
// call ends the program with a panic, whose traceback names the row.
//
// # Adding a row
//
// A row is a name, the name of its baseline, and a load. Add it to the suite of its subject, and
// keep each name stable, so that two commits can be compared. Whatever a load needs beforehand,
// such as a group, is a fixture: it starts at its first use, and its cost does not count.
//
// The harness:
//
//   - main.go: the flags, and the list of suites
//   - table.go: rows, fixtures and the order of turns
//   - meter.go: the cost of a turn
//   - quick.go: the run without figures
//   - result.go, publish.go: the output as text, and the table in RESULTS.md
//   - load.go, audience.go: callers and subscribers, as goroutines or as actors
//   - group.go, plaingroup.go, inputs.go: the fixtures and inputs that suites share
//   - raftctl.go: child processes
//
// The suites:
//
//   - propose.go, command.go, alarm.go: small commands, larger ones of many shapes, and alarms
//   - plain.go: raft.Spawn, with its messages and its client, also through remoting
//   - read.go: reads and queries
//   - subscribe.go, history.go: new commands for subscribers, and old ones
//   - map.go: raftactor.Map
//   - state.go, stateshapes.go: snapshots, backups and restores of large states
//   - grain.go, topic.go: durable grains and topics
//   - manygroups.go: the status of many groups
//   - kit.go: the test kit
package main
