package hooks

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// A Machine is a state machine together with the optional interfaces that it implements. A field is
// zero if the state machine does not implement it.
type Machine struct {
	machine.Machine

	// These are the public optional interfaces, which any state machine can implement.

	Batch   machine.BatchMachine
	Checker machine.CommandChecker
	Durable machine.DurableMachine
	Hasher  machine.StateHasher

	// Only the library's own state machines have the remaining fields. [Provider.SetHooks] sets them.

	SlowQuerier SlowQuerier
	Pager       Pager
	LocalReader LocalReader
	History     HistoryReader
	Yielder     Yielder
	// SetScratch passes the state machine the space for temporary files on the store's volume, if the
	// store offers any. It is called before the first Restore or Apply.
	SetScratch func(Scratch)
	// SetArchive passes the state machine the storage for its history, if the store offers any. It
	// is called before the first Restore or Apply.
	SetArchive func(ArchiveStorage)
	// CutHistory is called with each Snapshot. The member calls wait on a different goroutine,
	// before the snapshot replaces the log.
	CutHistory func() (wait func())
	// SplitResult splits a result of Apply into the plain result and its detail, an optional suffix
	// of at most 255 bytes. Stored results lack the detail. So it has its own field in replies, and
	// checksums leave it out.
	SplitResult func(whole []byte) (result, detail []byte)
	// ComparedResult returns the bytes that members compare in place of the last result of Apply, or
	// nil if they compare the result itself. A release can thus correct the encoding of a rare result,
	// and still agree with other releases.
	ComparedResult func() []byte
	// HasOwnCodec reports whether the program has chosen the encoding of its values. Equal results
	// may then have different bytes.
	HasOwnCodec bool
	// ResultChecksum is zero if a correct replay must reproduce every byte of each result.
	ResultChecksum ResultChecksum
	// NeedsSnapshotTrials reports that Snapshot or its view may refuse a state, and that they have
	// no effect. The member then tries snapshots between the real ones, to report a refusal early.
	NeedsSnapshotTrials bool
	// HasCPUBoundViews reports that the WriteTo of its views computes, and seldom waits. Only such
	// snapshots take turns at the processors.
	HasCPUBoundViews bool
	// Notes returns notes for the member's status. It is safe for concurrent use.
	Notes func() []string
	// Flaw returns what a restore would lose of the state, although its snapshots may succeed, or
	// nil. The member reports it as a problem. It is safe for concurrent use.
	Flaw func() error
	// SetIsRecentGroup passes the state machine History.IsRecentGroup, before the first Restore or
	// Apply.
	SetIsRecentGroup func(func() bool)

	// SkipSetting lists all elements of Options.Skip, including those for other groups.
	SkipSetting []string
	// Failures stores the commands that have failed in earlier runs. It may be nil.
	Failures FailureNotes
}

// A ResultChecksum covers the part of a result that a correct replay must reproduce.
type ResultChecksum struct {
	// Sum returns the checksum of a plain result that is not empty, or of its ComparedResult.
	Sum func(result []byte) uint32
	// Scheme identifies Sum and the encoding of results, and is not zero. Two runs are compared
	// only if their schemes are equal.
	Scheme uint32
}

// A Provider is one of the library's own state machines.
type Provider interface {
	// SetHooks sets the fields of the Machine that the public interfaces do not cover.
	SetHooks(*Machine)
}

// MachineOf resolves the optional interfaces of m. If m is already a *Machine, it returns m.
func MachineOf(m machine.Machine) *Machine {
	if resolved, ok := m.(*Machine); ok {
		return resolved
	}
	h := &Machine{Machine: m}
	h.Batch, _ = m.(machine.BatchMachine)
	h.Checker, _ = m.(machine.CommandChecker)
	h.Durable, _ = m.(machine.DurableMachine)
	h.Hasher, _ = m.(machine.StateHasher)
	if p, ok := m.(Provider); ok {
		p.SetHooks(h)
	}
	return h
}

// Losses returns the optional interfaces that the state machine hides, if it wraps a different
// state machine. The wrapper must forward the methods: Unwrap is no remedy here, because commands
// would then bypass the wrapper.
func (h *Machine) Losses() (losses []Loss) {
	add := func(isHidden bool, method, lost string) {
		if isHidden {
			losses = append(losses, NewLoss(h.Machine, lost, "forward the method "+method))
		}
	}
	add(Hides[machine.BatchMachine](h.Machine), "ApplyBatch", "batches of commands")
	add(Hides[machine.CommandChecker](h.Machine), "CheckCommand", "the check of commands")
	add(Hides[machine.DurableMachine](h.Machine), "AppliedIndex",
		"the stored index, without which the member cannot restart with its data")
	add(Hides[machine.StateHasher](h.Machine), "HashState", "the comparison of states")
	return losses
}

// CheckWrapper returns an error if the state machine hides that it wraps a durable one, unless that
// is empty. The member would apply commands to data that already contains them.
func (h *Machine) CheckWrapper() error {
	inner := hidden[machine.DurableMachine](h.Machine)
	if !inner.IsValid() {
		return nil
	}
	if inner.Kind() == reflect.Pointer { // this copy is usable even if the field is unexported
		inner = reflect.NewAt(inner.Type().Elem(), inner.UnsafePointer())
	}
	if inner.CanInterface() && inner.Interface().(machine.DurableMachine).AppliedIndex() == 0 {
		return nil
	}
	return fmt.Errorf("raft: the state machine, a %T, hides the method AppliedIndex of the one "+
		"that it wraps, so the member would apply commands twice: forward that method", h.Machine)
}

// FailureNotes stores, across restarts, the commands at which a state machine has failed.
type FailureNotes interface {
	Load() ([]Failure, error)
	Save([]Failure) error
}

// SkipMax limits the indices of skipped commands that a member compares.
const SkipMax = 1024

// A Failure is a command at which a state machine has failed. It shows that the same run of the
// member has applied all earlier commands, except for Skips.
type Failure struct {
	Position
	// Skips lists the indices that the run was set to skip. It is nil, and not empty, if they are
	// unknown because release 0.11 has written the record.
	Skips []node.Index
}

// A SlowQuerier is a state machine with queries that wait, or take long.
type SlowQuerier interface {
	// IsSlow reports whether a query must be answered by StartQuery instead of Query.
	IsSlow(payload []byte) bool
	// StartQuery is called on the applier's goroutine, like Query. answer then runs once, on a
	// different goroutine. It must stop waiting when ctx is done, which is shortly before the
	// request times out, or when the member stops.
	StartQuery(payload []byte, applied node.Index) (answer func(context.Context) ([]byte, error))
}

// A Pager is a state machine that sends large answers in pages. Its methods are safe for concurrent
// use, even during Apply.
type Pager interface {
	// IsPageRequest reports whether a query asks for a further page of an answer.
	IsPageRequest(payload []byte) bool
	// Page answers a request for a further page, instead of Query.
	Page(payload []byte) ([]byte, error)
}

// A LocalReader is a state machine that serves local reads: queries that need no leader, but must
// not see the old states through which the member passes while it replays its log. The raft actor
// calls the methods, even during Apply.
type LocalReader interface {
	// IsLocalRead reports whether a query is a local read.
	IsLocalRead(payload []byte) bool
	// IsEmpty reports whether the state machine has received neither a command nor a snapshot.
	IsEmpty() bool
}

// A Yielder is a state machine whose leader has work in progress outside of the log, as the
// partitions of durable grains have. A requested transfer of the leadership waits for that work,
// and so do a transfer for a higher priority, and the removal or demotion of the leader.
type Yielder interface {
	// PrepareToYield asks the state machine to finish its work in progress, and reports whether it has
	// finished. The raft actor calls it in each tick until then, so it must not wait, and must report
	// true after a limited time.
	PrepareToYield() (isReady bool)
	// Resume lets the state machine start new work again. It is called if the transfer, removal or
	// demotion has failed, and the member still leads.
	Resume()
}

// ErrOtherProgram matches an error of Restore for which the program is to blame, not the snapshot.
// The member then does not fall back to replaying the log, which would hide the mistake.
var ErrOtherProgram = errors.New("the snapshot is that of another program")

// NilDetail is a suffix that marks a result as a nil protobuf message, which protobuf would
// otherwise encode just like an empty message. It is the only result suffix (see
// Machine.SplitResult) that snapshots keep. Its bytes are the reserved field 19000, so a decoder
// that gets them within an answer skips them.
const NilDetail = "\xc0\xa3\x09\x00"
