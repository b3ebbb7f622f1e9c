package stats

import (
	"slices"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// An instrument describes one metric. docs/reference/metrics.md has a row for each.
type instrument struct{ name, unit, description string }

func (i instrument) options() (unit, description metric.InstrumentOption) {
	return metric.WithUnit(i.unit), metric.WithDescription(i.description)
}

// A Counter is an index into counters.
type Counter int

// The counted events.
const (
	LeaderChanges Counter = iota
	PeerDropped
	noticesDropped
	SnapshotsTaken
	SnapshotsInstalled
	SnapshotsSent
	rejections
)

var counters = [...]instrument{
	LeaderChanges: {"raftactor.leader.changes", "{change}", "New leaders."},
	PeerDropped: {
		"raftactor.peer.dropped", "{envelope}", "Dropped messages from other members.",
	},
	noticesDropped: {
		"raftactor.notices.dropped", "{notice}", "Dropped log records and events.",
	},
	SnapshotsTaken:     {"raftactor.snapshot.taken", "{snapshot}", "Snapshots taken locally."},
	SnapshotsInstalled: {"raftactor.snapshot.installed", "{snapshot}", "Snapshots from a leader."},
	SnapshotsSent:      {"raftactor.snapshot.sent", "{snapshot}", "Snapshots sent to followers."},
	rejections:         {"raftactor.rejections", "{request}", "Rejected requests, by code."},
}

var durations = [...]instrument{
	{"raftactor.proposal.duration", "s", "From the admission of a proposal to its reply."},
	{"raftactor.sync.duration", "s", "From the end of a turn until its writes are durable."},
}

var timeoutsDelay = instrument{
	"raftactor.timeouts.delay", "s", "Time that timeouts have not counted, for lack of CPU.",
}

var (
	heapLive = instrument{
		"raftactor.memory.live", "By", "The heap that the last garbage collection has kept.",
	}
	heapLimit = instrument{
		"raftactor.memory.limit", "By", "The lower one of the container's limit and GOMEMLIMIT.",
	}
)

var secondsBounds = metric.WithExplicitBucketBoundaries(
	0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10)

// A statusMetric is read from the status when it is collected.
type statusMetric struct {
	instrument
	isSum bool // an up-down counter, not a gauge
	read  func(*raftpb.Status, observer)
	// outlastsFailure is true if the metric is also reported for a member that has failed.
	outlastsFailure bool
}

// An observer records one value of a metric. attribute lists additional attributes as alternating
// keys and values.
type observer func(value int64, attribute ...string)

func gauge(name, unit, description string, value func(*raftpb.Status) int64) statusMetric {
	read := func(s *raftpb.Status, o observer) { o(value(s)) }
	return statusMetric{instrument: instrument{name, unit, description}, read: read}
}

func sum(name, unit, description string, read func(*raftpb.Status, observer)) statusMetric {
	return statusMetric{instrument: instrument{name, unit, description}, isSum: true, read: read}
}

// diskGauge returns a gauge that reports no value for a member without a disk, because zero free
// bytes would trigger an alert.
func diskGauge(name, description string, value func(*raftpb.Status) int64) statusMetric {
	read := func(s *raftpb.Status, o observer) {
		if s.DiskBytes > 0 {
			o(value(s))
		}
	}
	return statusMetric{instrument: instrument{name, "By", description}, read: read}
}

func historyAgeMs(s *raftpb.Status) int64 {
	if s.HistoryFirstIndex == 0 {
		return 0
	}
	return max(0, time.Unix(0, s.TimeUnixNano).UnixMilli()-s.HistoryFirstUnixMs)
}

var statusMetrics = []statusMetric{
	gauge("raftactor.term", "{term}", "The current term.",
		func(s *raftpb.Status) int64 { return int64(s.Term) }),
	{
		instrument: instrument{
			"raftactor.role", "", "0: follower, 1: pre-candidate, 2: candidate, 3: leader.",
		},
		read:            func(s *raftpb.Status, o observer) { o(int64(s.Role)) },
		outlastsFailure: true,
	},
	{
		instrument: instrument{
			"raftactor.problem", "{problem}", "1 for each kind of problem that the member has.",
		},
		read: readProblems, outlastsFailure: true,
	},
	{
		instrument: instrument{
			"raftactor.problem.effect", "{problem}",
			"1 for each kind of problem that is caused by a different problem.",
		},
		read: readEffects,
	},
	{
		instrument: instrument{
			"raftactor.voters.spare", "{voter}", "Voters that the group may still lose. Leader only.",
		},
		read: readSpareVoters,
	},
	gauge("raftactor.commit.index", "{entry}", "The commit index.",
		func(s *raftpb.Status) int64 { return int64(s.CommitIndex) }),
	gauge("raftactor.applied.index", "{entry}", "The applied index.",
		func(s *raftpb.Status) int64 { return int64(s.AppliedIndex) }),
	gauge("raftactor.apply.lag", "{entry}", "Committed entries that wait to be applied.",
		func(s *raftpb.Status) int64 { return int64(Unapplied(s)) }),
	gauge("raftactor.stalled", "ms", "The time since the last turn with a tick.",
		func(s *raftpb.Status) int64 { return s.StalledMs }),
	gauge("raftactor.unsynced", "ms", "The age of the oldest write that is not durable.",
		func(s *raftpb.Status) int64 { return s.UnsyncedMs }),
	sum("raftactor.storage.pinned", "By", "Size of the files with entries of the member.",
		func(s *raftpb.Status, o observer) { o(s.PinnedBytes) }),
	diskGauge("raftactor.disk.size", "Size of the store's file system.",
		(*raftpb.Status).GetDiskBytes),
	diskGauge("raftactor.disk.free", "Free space in the store's file system.",
		(*raftpb.Status).GetDiskFreeBytes),
	sum("raftactor.history.size", "By", "Size of the commands and results kept for subscribers.",
		func(s *raftpb.Status, o observer) { o(s.HistoryBytes) }),
	gauge("raftactor.history.age", "ms", "The age of the oldest command kept for subscribers.",
		historyAgeMs),
	sum("raftactor.sessions", "{session}", "Sessions.",
		func(s *raftpb.Status, o observer) { o(int64(s.Sessions)) }),
	sum("raftactor.subscribers", "{subscriber}", "Subscribers of this member.",
		func(s *raftpb.Status, o observer) { o(int64(s.Subscribers)) }),
	{
		instrument: instrument{
			"raftactor.peer.lag", "{entry}", "Entries that a follower lacks. Leader only.",
		},
		read: func(s *raftpb.Status, o observer) {
			for _, peer := range s.Members {
				if s.Role == raftpb.Status_LEADER && peer.Id != s.Id {
					o(int64(peer.Lag), "peer", strconv.FormatUint(peer.Id, 10))
				}
			}
		},
	},
	sum("raftactor.queue.messages", "{message}", "Messages in a queue.",
		func(s *raftpb.Status, o observer) {
			o(int64(s.Queues.Requests), "queue", "request")
			o(int64(s.Queues.PeerMessages), "queue", "peer")
			o(int64(s.Queues.Pending), "queue", "pending")
			o(int64(s.Queues.LogRecords), "queue", "log")
			o(int64(s.Queues.Events), "queue", "event")
		}),
	sum("raftactor.queue.bytes", "By", "The size of a queue in memory.",
		func(s *raftpb.Status, o observer) {
			o(int64(s.Queues.RequestBytes), "queue", "request")
			o(int64(s.Queues.PeerBytes), "queue", "peer")
			o(int64(s.Queues.PendingBytes), "queue", "pending")
			o(int64(s.Queues.UncommittedBytes), "queue", "uncommitted")
			o(int64(s.Queues.UnappliedBytes), "queue", "unapplied")
		}),
}

func readProblems(s *raftpb.Status, o observer) {
	for _, p := range s.Problems {
		o(1, attributesOf(p)...)
	}
}

// readEffects reports the metric raftactor.problem.effect: it repeats each series of readProblems
// whose problems are all effects of other problems. An additional attribute on raftactor.problem
// would be simpler, but would break the queries that join that metric with others.
func readEffects(s *raftpb.Status, o observer) {
	for _, p := range s.Problems {
		isCauseInSeries := func(other *raftpb.Problem) bool {
			return other.Cause == 0 && slices.Equal(attributesOf(other), attributesOf(p))
		}
		if !slices.ContainsFunc(s.Problems, isCauseInSeries) {
			o(1, attributesOf(p)...)
		}
	}
}

func attributesOf(p *raftpb.Problem) []string {
	if p.Kind == raftpb.Problem_DISK_FULL && p.Member != 0 { // so alerts can skip healthy members
		return []string{"kind", p.Kind.String(), "disk", "other"}
	}
	return []string{"kind", p.Kind.String()}
}

// readSpareVoters reports how many voters the group may still lose. Only the leader reports it,
// from its own status.
func readSpareVoters(s *raftpb.Status, o observer) {
	if s.Role != raftpb.Status_LEADER {
		return
	}
	o(int64(raftstatus.Rank(s, map[uint64]*raftpb.Status{s.Id: s}).Tally().Spare()))
}

// Unapplied returns the number of committed entries that the state machine has not applied.
func Unapplied(s *raftpb.Status) uint64 {
	return s.CommitIndex - min(s.CommitIndex, s.AppliedIndex)
}
