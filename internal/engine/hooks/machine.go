package hooks

import (
	"context"
	"errors"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// A Machine is a state machine with all its optional abilities. A field is zero if the state
// machine lacks that ability.
type Machine struct {
	machine.Machine

	// Any program can implement these.

	Batch   machine.BatchMachine
	Checker machine.CommandChecker
	Durable machine.DurableMachine
	Hasher  machine.StateHasher

	// A [Provider] sets these.

	SlowQuerier SlowQuerier
	Pager       Pager
	LocalReader LocalReader
	History     HistoryReader
	Yielder     Yielder
	// SetScratch gets the scratch space of the member's store, if that has any. It is called before
	// the first Restore or Apply.
	SetScratch func(Scratch)
	// SplitResult splits a result of Apply into the plain result and its detail, an optional suffix
	// of at most 255 bytes. Members and clients of earlier releases do not know the detail. So it
	// has its own field in replies, and checksums leave it out.
	SplitResult func(whole []byte) (result, detail []byte)
	// HasOwnCodec reports whether the program has chosen the encoding of its values. Equal results
	// may then have different bytes.
	HasOwnCodec bool

	Trial Trial
}

// A Provider is one of the library's own state machines.
type Provider interface {
	// SetHooks adds its abilities to those of the public interfaces.
	SetHooks(*Machine)
}

// MachineOf returns a state machine with its abilities. That is m itself if it is a *Machine.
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

// Losses returns the abilities that the state machine hides, if it is a wrapper. Unwrap is no
// remedy here, because commands would then bypass the wrapper.
func (h *Machine) Losses() (losses []Loss) {
	add := func(isHidden bool, method, lost string) {
		if isHidden {
			losses = append(losses, NewLoss(h.Machine, lost, "forward the method "+method))
		}
	}
	add(Hides[machine.BatchMachine](h.Machine), "ApplyBatch", "batches of commands")
	add(Hides[machine.CommandChecker](h.Machine), "CheckCommand", "the check of commands")
	add(Hides[machine.DurableMachine](h.Machine), "AppliedIndex",
		"the stored index, without which a restart applies commands again")
	add(Hides[machine.StateHasher](h.Machine), "HashState", "the comparison of states")
	return losses
}

// A Trial lists the indices of commands that are skipped if the state machine fails at them.
type Trial struct {
	Indices []node.Index
	// Setting lists all elements of Options.Skip, including those for other groups.
	Setting []string
	// Failures may be nil.
	Failures FailureNotes
}

// FailureNotes stores, across restarts, the commands at which a state machine has failed. A state
// machine that cannot undo a trial skips these commands without a trial.
type FailureNotes interface {
	Load() ([]Position, error)
	Save([]Position) error
}

// A SlowQuerier is a state machine with queries that wait, or take long.
type SlowQuerier interface {
	// IsSlow reports whether StartQuery answers a query, in place of Query.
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
	// Page answers such a query, in place of Query.
	Page(payload []byte) ([]byte, error)
}

// A LocalReader is a state machine with queries that must not see a state from before the member
// has replayed its log. The raft actor calls the methods, even during Apply.
type LocalReader interface {
	// IsLocalRead reports whether a query is one of these.
	IsLocalRead(payload []byte) bool
	// IsEmpty reports whether the state machine has received neither a command nor a snapshot.
	IsEmpty() bool
}

// A Yielder is a state machine whose leader has work in progress outside of the log, as the
// partitions of durable grains have. A requested transfer of the leadership waits for that work,
// and so does the removal or demotion of the leader.
type Yielder interface {
	// PrepareToYield begins or continues to finish the work, and reports whether it is finished.
	// The raft actor calls it in each tick until then, so it must not wait, and must report true
	// after a limited time.
	PrepareToYield() (isReady bool)
	// Resume is called if the request has failed, and the member still leads.
	Resume()
}

// ErrOtherProgram matches an error of Restore for which the program is to blame, not the snapshot.
// The member then does not fall back to replaying the log, which would hide the mistake.
var ErrOtherProgram = errors.New("the snapshot is that of another program")

// NilDetail is the detail of a result that is a nil protobuf message, which protobuf encodes just
// like an empty message. It is the only detail that snapshots keep. Its bytes are the reserved
// field 19000, so an earlier release that gets them within an answer skips them.
const NilDetail = "\xc0\xa3\x09\x00"
