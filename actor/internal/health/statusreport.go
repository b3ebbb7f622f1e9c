package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/commandtime"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/actor/internal/divergence"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/raftpb"
)

// unusedVersionNote is listed in Status.Notes and not in Status.Problems, because the operator may
// want to keep a rollback possible.
const unusedVersionNote = "all voters have version %d, but no command has needed it, so " +
	"Meta.Version is still %d, and a rollback is possible: to activate code that depends on the " +
	"version, propose a command from an upgraded process, with MinVersion %[1]d if it has that " +
	"method"

// A statusReporter completes the published status with current measurements.
type statusReporter struct {
	*core.Member
	publishedStatus  *publishedStatus
	pending          func() (requests, bytes int64)
	hub              *subscribe.Hub
	transportReports *peers.TransportReports
	catchUp          *catchup.Tracker
	divergence       *divergence.Detector
	time             *commandtime.Clock
	applyQueue       *applyqueue.Queue
}

// status returns the member's status, or nil if the member has stopped. It is safe for concurrent
// use, and does not wait for the raft actor.
func (r *statusReporter) status() *raftpb.Status {
	s := r.publishedStatus.ownStatus()
	if s == nil {
		return nil
	}
	box := r.Mailbox.Stats()
	s.Sessions, s.Subscribers = uint64(r.Stats.Sessions.Load()), uint64(r.hub.Count.Load())
	r.addStorageStats(s)
	q := s.Queues
	q.Requests, q.RequestBytes = uint64(box.Requests.Waiting), uint64(box.Requests.Bytes)
	q.PeerMessages, q.PeerBytes, q.PeerDropped = uint64(box.Peer.Waiting), uint64(box.Peer.Bytes),
		box.Peer.Rejected
	pending, pendingBytes := r.pending()
	q.Pending, q.PendingBytes = uint64(pending), uint64(pendingBytes)
	q.LogRecords, q.Events = uint64(r.Logger.Len()), uint64(r.Events.Len())
	q.RequestsRejected, q.NoticesDropped = r.Stats.Overloaded.Load(), r.Stats.NoticesDropped.Load()
	if transport := r.TransportHooks.Addressed; transport != nil {
		s.Address = transport.Address()
	}
	if transport := r.TransportHooks.Network; transport != nil {
		s.ListenAddress, s.Notes = transport.ListenAddress(), transport.Notes()
	}
	if s.InMemory = r.StorageHooks.IsInMemory; s.InMemory && s.Address != "" {
		s.Notes = append(s.Notes, "this member keeps its data in memory only")
	}
	s.Notes = slices.Concat(s.Notes, r.versionNotes(s), r.divergence.Notes(s.Members))
	if notes := r.MachineNotes.Load(); notes != nil {
		s.Notes = append(s.Notes, (*notes)()...)
	}
	s.Problems = slices.Concat(s.Problems, statusProblems(r.Config, r.TransportHooks, s),
		configProblems(r.Config, s), skipProblems(s, r.applyQueue.Skips()),
		r.transportReports.Problems(s), r.catchUp.ProblemsOf(s))
	// The library's own groups send a newer command only when it is accepted, so none is held up.
	if s.Version > s.GroupVersion && persystem.IsManaged(r.System, r.Config.Group) {
		s.Problems = slices.DeleteFunc(s.Problems, func(p *raftpb.Problem) bool {
			return p.Kind == raftpb.Problem_UPGRADING
		})
	}
	r.time.AddTo(s)
	if p := r.divergence.StateProblem(); p != nil {
		s.Problems = append(s.Problems, p)
	}
	if p := r.divergence.ReplayProblem(); p != nil {
		s.Problems = append(s.Problems, p)
	}
	if r.Keeper != nil {
		s.Problems = append(s.Problems, r.Keeper.Problems(s)...)
		s.Notes = append(s.Notes, r.Keeper.Notes()...)
	}
	r.addGrainReport(s)
	s.Problems = append(withCauses(s.Problems), handlerProblems(q)...)
	return s
}

// addGrainReport adds what a cluster of grains reports about this process. If the member is not
// ready, the faults would only repeat its problems, because the lease depends on the member.
func (r *statusReporter) addGrainReport(s *raftpb.Status) {
	report := persystem.GrainReportOf(r.System, r.Config.Group)
	if len(report.Faults) > 0 && raftstatus.IsReady(s) {
		s.Problems = append(s.Problems, core.NewProblem(raftpb.Problem_GRAINS_UNAVAILABLE, 0, "%s",
			strings.Join(report.Faults, "; ")))
	}
	s.Notes = append(s.Notes, report.Notes...)
	if s.Role == raftpb.Status_LEADER {
		s.Notes = append(s.Notes, report.SharedNotes...)
	}
}

// versionNotes returns the status note about an unused version. Groups that the library manages for
// grains (virtual actors) get none, because the application does not control their commands.
func (r *statusReporter) versionNotes(s *raftpb.Status) []string {
	required := s.GetRequiredVersion()
	if s.GroupVersion <= required || persystem.IsManaged(r.System, r.Config.Group) {
		return nil
	}
	return []string{fmt.Sprintf(unusedVersionNote, s.GroupVersion, required)}
}

// addDetails adds the fields that GetStatus.Details asks for.
func (r *statusReporter) addDetails(s *raftpb.Status) {
	s.ProposalLatency, s.SyncLatency = r.Stats.Latencies()
	s.Snapshot, s.Events = r.Stats.SavedSnapshot.Load(), r.RecentLogs.Events()
}

// addStorageStats adds the sizes of the storage, and the problems of its disk.
func (r *statusReporter) addStorageStats(s *raftpb.Status) {
	shared := r.StorageHooks.Shared
	// An idle member writes nothing, but the writes of other groups to the shared store can still
	// reveal a stalled disk.
	if shared != nil {
		s.UnsyncedMs = max(s.UnsyncedMs, shared.WriteAge().Milliseconds())
	}
	sizes := r.Storage.Stats()
	s.PinnedBytes = sizes.RetainedBytes
	history := r.hub.Extent()
	s.HistoryBytes, s.HistoryFirstIndex = history.Bytes, uint64(history.First)
	s.HistoryFirstUnixMs = time.Unix(0, history.Time).UnixMilli()
	s.DiskBytes, s.DiskFreeBytes = sizes.DiskBytes, sizes.DiskFreeBytes
	if shared != nil && (shared.IsFull() || shared.HasOpenedFull()) {
		s.Problems = append(s.Problems, core.NewProblem(raftpb.Problem_DISK_FULL, 0,
			"the disk of %d MiB is full, so the member refuses commands: %s", s.DiskBytes>>20,
			diskspace.Remedy))
	}
	if sizes.DiskNearlyFull {
		s.Problems = append(s.Problems, core.NewProblem(raftpb.Problem_DISK_NEARLY_FULL, 0,
			"the disk has %d of %d MiB free, which is less than the store reserves for its next "+
				"snapshots and log segments, and the member refuses commands when it is full: "+
				"enlarge it, or delete files of other programs; if df shows more free space, "+
				"check the inodes with df -i", s.DiskFreeBytes>>20, s.DiskBytes>>20))
	}
}
