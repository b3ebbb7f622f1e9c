package raftactor

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/extension"
	"example.com/raftactor/internal/logging"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/feed"
	"example.com/raftactor/internal/value/paging"
	"example.com/raftactor/internal/value/result"
	"example.com/raftactor/internal/value/state"
)

// A machine is the [raft.Machine] of a [Value]. Its snapshots are in machine_snapshot.go, and its
// queries in machine_query.go.
type machine[S, C, R any] struct {
	apply    func(*S, C) (R, error)
	encoding encoding
	version  uint32

	state *state.Guard[S]
	// origin is the codec.Origin of the state. The applier writes it, and subscriptions read it.
	origin atomic.Uint32
	feed   *feed.Feed // for subscribers
	// history is nil until the member has started its applier.
	history atomic.Pointer[extension.History]
	// lastCommand is the index of the last one since the start or a restore. Owned by the applier.
	lastCommand raft.Index
	// shared is the image that readers of the whole state share, and pages are their transfers.
	shared sharedImage
	pages  paging.Sender
	// ambiguous has the names of the queries about which warn was called.
	ambiguous sync.Map
	warn      func(message string, args ...any)
}

var (
	_ raft.CommandChecker      = (*machine[int, int, int])(nil)
	_ raft.StateHasher         = (*machine[int, int, int])(nil)
	_ extension.HistoryReader  = (*machine[int, int, int])(nil)
	_ extension.SlowQuerier    = (*machine[int, int, int])(nil)
	_ extension.ResultSplitter = (*machine[int, int, int])(nil)
)

func newMachine[S, C, R any](
	system *actor.ActorSystem, name string, o Options, apply func(*S, C) (R, error),
) *machine[S, C, R] {
	return &machine[S, C, R]{
		apply: apply, encoding: o.encoding(system, name), version: o.Version,
		state: state.New[S](), feed: feed.New(backlogBytesMax),
		warn: func(message string, args ...any) {
			logging.NewQueue(o.Logger, system).With("group", name).Warn(message, args...)
		},
	}
}

func (m *machine[S, C, R]) loadOrigin() codec.Origin { return codec.Origin(m.origin.Load()) }

// self is the newMachine function of a value, whose readers keep one machine. The member asks for
// another one to restore a snapshot into it, or to apply the log again, which Apply notices.
func (m *machine[S, C, R]) self() raft.Machine { return &struct{ *machine[S, C, R] }{m} }

// close frees what the machine keeps for readers.
func (m *machine[S, C, R]) close() {
	m.pages.Close()
	m.shared.drop()
}

// CheckCommand implements [raft.CommandChecker].
func (m *machine[S, C, R]) CheckCommand(data []byte, sender uint32) (version uint32, err error) {
	return checkCommand[C](m.encoding, data, sender, m.version)
}

// Apply implements [raft.Machine].
func (m *machine[S, C, R]) Apply(c raft.Command) (whole []byte, err error) {
	if c.Index <= m.lastCommand {
		m.replace(new(S), codec.OriginUnknown)
	}
	origin := m.loadOrigin()
	if origin == codec.OriginUnknown {
		origin = origin.After(c.Data)
		m.origin.Store(uint32(origin))
	}
	command, err := decodeCommand[C](m.encoding, c, origin)
	if err != nil {
		return nil, err
	}
	m.lastCommand = c.Index
	err = m.state.Write(func(s *S) (err error) {
		defer recoverAs(&err, "apply")
		r, refusal := m.apply(s, *command)
		whole = encodeResult(m.encoding, r, refusal)
		m.feed.Append(feed.Item{Command: c, Result: whole})
		return nil
	})
	return whole, err
}

// replace replaces the state.
func (m *machine[S, C, R]) replace(s *S, o codec.Origin) {
	m.origin.Store(uint32(o))
	m.shared.drop()
	m.lastCommand = 0
	m.state.Replace(s, m.feed.Skip)
}

// SetHistory implements [extension.HistoryReader].
func (m *machine[S, C, R]) SetHistory(h extension.History) { m.history.Store(&h) }

// SplitResult implements [extension.ResultSplitter].
func (*machine[S, C, R]) SplitResult(whole []byte) (_, detail []byte) { return result.Split(whole) }
