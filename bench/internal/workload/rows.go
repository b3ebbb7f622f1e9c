package workload

import "example.com/raftactor/bench/internal/format"

// A Row is one figure of a workload that has many. Its table, a sheet, has a column for each
// contender.
type Row struct {
	Key, Title string
	Format     func(float64) string
}

// distanceRows have the keys of the program in routeprobe.
var distanceRows = []Row{
	{"lossy snapshot", "a snapshot; 80 ms, 100 Mbit/s, 1 % loss", format.Rate},
	{"narrow snapshot", "a snapshot; 150 ms, 10 Mbit/s", format.Rate},
	{"many snapshots", "snapshots of 16 groups; 300 ms; in a round trip", format.RoundTripBytes},
	{"regions", "commands of 256 KiB; three regions, 100 Mbit/s", format.Rate},
	{"narrow commands", "4 MiB of commands in flight; 20 Mbit/s", format.Rate},
	{"lossy commands", "the same; 80 ms, 100 Mbit/s, 1 % loss", format.Rate},
	{"reads", "8 clients read 3 MiB each; 16 Mbit/s", format.Time},
	{"neighbor", "a small command beside a flood; 8 Mbit/s", format.Time},
	{"cubic neighbor", "the same with CUBIC", format.Time},
}

var groupsRows = []Row{
	{"start", "start, until each process has written to each group", format.Time},
	{"rate", "operations per second", format.Significant},
	{"cpu", "CPU time per operation", format.Time},
	{"allocations", "allocations per operation", format.Significant},
	{"elections", "elections under load", format.Count},
	{"refused", "operations that have failed under load", format.Count},
	{"resume", "all write again after kill -9", format.Time},
	{"idle", "idle, % of a core for the three processes (first round)", format.Significant},
	{"memory", "live memory of an idle member (first round)", format.Bytes},
}

var kvRows = []Row{
	{"put 1", "puts per second, 1 in flight", format.Significant},
	{"put 64", "puts per second, 64 in flight", format.Significant},
	{"get 1", "linearizable gets per second, 1 in flight", format.Significant},
	{"get 64", "linearizable gets per second, 64 in flight", format.Significant},
	{"put 64 CPU", "CPU of the three processes for a put, 64 in flight", format.Time},
	{"get 64 CPU", "CPU of the three processes for a get, 64 in flight", format.Time},
	{"watch p50", "from a put to its watcher, median", format.Time},
	{"watch p99", "from a put to its watcher, p99", format.Time},
	{"filled", "memory of a process with these keys", format.Bytes},
	{"loaded", "memory of a process after all requests", format.Bytes},
}

// stateRows have the keys of the program in stateprobe.
var stateRows = []Row{
	{"rest", "memory at rest", format.Bytes},
	{"snapshot peak", "peak memory in a snapshot / at rest", format.Ratio},
	{"backup peak", "peak memory in a backup / at rest", format.Ratio},
	{"start peak", "peak memory in a start / at rest", format.Ratio},
	{"key watcher", "one more watcher of a key", format.Bytes},
	{"prefix watcher", "one more watcher of a prefix", format.Bytes},
	{"idle watchers", "writes per second with 1,000 idle watchers / without", format.Ratio},
	{"connect", "one key read through Connect", format.Time},
	{"connect ratio", "that time / the time with 100 keys", format.Ratio},
}
