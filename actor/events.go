package raft

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/logging"
	"example.com/raftactor/node"
)

// LeaderChanged is published on the actor system's EventStream when a member has a new leader, or
// none. A member that stops or fails publishes a last one without a leader, before [Failed].
type LeaderChanged struct {
	Group  string
	Member ID
	// Leader is zero if the member has no leader.
	Leader ID
	Term   Term
}

// MembershipChanged is published when a member receives a configuration, and again when it is
// committed.
type MembershipChanged struct {
	Group         string
	Member        ID
	Configuration node.Configuration
	Index         Index
	Committed     bool
}

// SnapshotSaved is published when a member's own snapshot is durable, unless the member has
// received a newer one from the leader.
type SnapshotSaved struct {
	Group  string
	Member ID
	Index  Index
}

// SnapshotFailed is published when a machine has not delivered a snapshot: Snapshot returned an
// error or nil, or a method of the machine or its View panicked, or the store could not write it.
// The member continues with a longer log, and takes the next snapshot after another
// Config.SnapshotEntries entries.
type SnapshotFailed struct {
	Group  string
	Member ID
	// Index is the last entry of the failed snapshot.
	Index Index
	Err   error
}

// SnapshotRestored is published when a member's machine has restored a snapshot, at its start or
// from the leader.
type SnapshotRestored struct {
	Group  string
	Member ID
	Index  Index
}

// DiskStalled is published when a member's oldest write has taken longer than
// [Config].DiskStallTimeout. A leader then steps down. [DiskRecovered] follows.
type DiskStalled struct {
	Group  string
	Member ID
	// Duration is the duration of the write so far.
	Duration time.Duration
	// SteppedDown reports whether the member has stepped down.
	SteppedDown bool
}

// DiskRecovered is published when no write of a member is stalled any more.
type DiskRecovered struct {
	Group  string
	Member ID
	// Duration is the time since the start of the first stalled write.
	Duration time.Duration
}

// Failed is published when a member has failed, and stops. To restart it, call [Spawn] again.
type Failed struct {
	Group  string
	Member ID
	Err    error
}

// IncarnationRejected is published when another member expects another incarnation of this member's
// storage, because the storage was lost or replaced. The member does not count until the leader has
// removed it and added it again.
type IncarnationRejected struct {
	Group      string
	Member, By ID
	// Address is that of By, if the transport has addresses.
	Address string
}

// StorageOutdated is published when the group has newer information about a member than the
// member's storage: the storage is a copy or an old backup, or has lost durable writes. The member
// keeps its data, but does not count until the leader has removed it and added it again.
type StorageOutdated struct {
	Group  string
	Member ID
	Reason string
}

// GroupConflict is published when a peer belongs to another group of the same name, or contradicts
// committed entries. The member ignores the peer, and keeps its data. The event is repeated once a
// minute.
type GroupConflict struct {
	Group        string
	Member, Peer ID
	Detail       string
}

// Diverged is published when the machines of two members have returned different results for the
// same commands. A machine is not deterministic, the members run different versions of it, or
// memory is damaged. A member fails if a majority of the voters runs the same program and has other
// results.
type Diverged struct {
	Group        string
	Member, Peer ID
	// First and Last are the first and the last index of the commands with different results.
	First, Last Index
}

// Removed is published when the group has removed a member, and the removal is committed. Stop the
// member, or add it again. A member that was down receives the event soon after its next start, if
// it can reach the leader.
type Removed struct {
	Group  string
	Member ID
}

// EventsDropped is published after a slow event handler has made a member drop events. [Failed] and
// the last [LeaderChanged] are never dropped.
type EventsDropped struct {
	Group  string
	Member ID
	Count  int
}

// logRecordsMax is the number of log records in a [Status].
const logRecordsMax = 64

// An logRecorder is a slog.Handler that keeps the latest records from level Info on, and passes
// on those that the next handler wants.
type logRecorder struct {
	slog.Handler
	mu     sync.Mutex
	latest []*Event // guarded by mu
	number uint64   // of the last one; guarded by mu
}

func (e *logRecorder) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || e.Handler.Enabled(ctx, level)
}

func (e *logRecorder) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelInfo {
		e.add(r)
	}
	if !e.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return e.Handler.Handle(ctx, r)
}

func (e *logRecorder) add(r slog.Record) {
	text := strings.Builder{}
	text.WriteString(r.Message)
	r.Attrs(func(a slog.Attr) bool {
		fmt.Fprintf(&text, " %s=%v", a.Key, a.Value)
		return true
	})
	e.mu.Lock()
	defer e.mu.Unlock()
	e.number++
	e.latest = append(e.latest, &Event{
		Number: e.number, TimeUnixMs: r.Time.UnixMilli(), Level: r.Level.String(),
		Text: wireText(text.String()),
	})
	if len(e.latest) > logRecordsMax {
		e.latest = slices.Delete(e.latest, 0, 1)
	}
}

func (e *logRecorder) events() []*Event {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.latest)
}

// NewSlogHandler returns a slog.Handler that logs to an hclog.Logger. Proto.Actor logs to slog.
// With this handler, its records appear in the program's hclog.Logger:
//
//	actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
//		return slog.New(raft.NewSlogHandler(logger.Named("actors")))
//	}))
//
// A level between two of hclog's levels becomes the lower one, and a level below Debug becomes
// Trace. An attribute "a" in a group "g" gets the key "g.a". hclog writes its own time; a record
// that is more than a second older has its time under the key "logged-at". If the hclog.Logger has
// IncludeLocation, set AdditionalLocationOffset to 3.
func NewSlogHandler(logger hclog.Logger) slog.Handler { return logging.NewHandler(logger) }

// newLogger returns the configured logger, or otherwise the actor system's, with a name and
// attributes.
func newLogger(
	configured hclog.Logger, system *actor.ActorSystem, name string, attributes ...any,
) *slog.Logger {
	if configured != nil {
		return slog.New(NewSlogHandler(configured.Named(name).With(attributes...)))
	}
	return system.Logger().With("logger", name).With(attributes...)
}
