package hooks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/platform/persystem"
)

// A Kit lets the test kit intercept the calls between a program and the library. Only the processes
// of raftactortest have a Kit, so a real program links none of the code that injects failures into
// requests. The methods are safe for concurrent use, and do not block.
type Kit interface {
	// NewClient returns the interceptor for the requests of a new client of group.
	NewClient(group string) ClientKit
	// OnGrainCall intercepts a call to a grain, and returns the call to make in its place.
	OnGrainCall(GrainCall) Call
	// OnTurn intercepts the end of a durable grain's turn (the handling of one message). It returns
	// the error with which the turn ends: the turn's own error, [ErrTurnDiscarded] or
	// [ErrTurnRepeated].
	OnTurn(Turn) error
	// OnActivation reports the start of a grain.
	OnActivation(kind, identity string)
	// OnRaftActor reports the start of a member.
	OnRaftActor(RaftActor)
	// OnStreamEnd reports the end of a stream of applied commands.
	OnStreamEnd(group string, err error)
}

var kits = persystem.NewSlot[Kit](nil)

// SetKit sets the kit of an actor system, before its first member or client starts.
func SetKit(system *actor.ActorSystem, k Kit) { *kits.Of(system) = k }

// KitOf returns the kit of an actor system with a member or a client, or nil. It takes no lock.
func KitOf(system *actor.ActorSystem) Kit {
	if k := kits.Find(system); k != nil {
		return *k
	}
	return nil
}

// A ClientKit intercepts the requests of one client, and decides how each is started.
type ClientKit interface {
	// Run starts a request without a callback, and returns its outcome.
	Run(Request) (machine.Result, error)
	// Start starts an ordered command.
	Start(Request) error
	// OnSharedRead returns the error with which the kit fails a read that shares a request, or
	// nil.
	OnSharedRead(context.Context) error
}

// A Request is a client's request that has not started. The kit calls either Start, or Admit and
// then Fail.
type Request interface {
	Context() context.Context
	Kind() RequestKind
	// Command returns the command's bytes, which are valid until the [ClientKit] method returns.
	Command() []byte
	// Start makes the first attempt, which may be a part of a burst.
	Start() error
	// Admit adds the request to the client's list without sending it, so that Fail can end it. With
	// isInDoubt, the failure reports an unknown outcome. hasEnded is true if the request has already
	// ended.
	Admit(isInDoubt bool) (hasEnded bool, err error)
	Fail(cause error)
	// Await returns the outcome of a request without a callback.
	Await() (machine.Result, error)
	// MapOutcome passes the outcome of an ordered command through f.
	MapOutcome(f func(machine.Result, error) (machine.Result, error))
	// Repeat sends an ordered command through the same client, bypassing the kit.
	Repeat(ctx context.Context, command []byte, done func(machine.Result, error))
}

// A RequestKind classifies the requests of a client.
type RequestKind int

// The kinds of requests.
const (
	OtherRequest RequestKind = iota
	Read
	Command
	FencedCommand
)

// A Call is a request to a grain. Await follows a successful Send.
type Call interface {
	Send() error
	Await() (reply any, err error)
}

// A GrainCall is the program's call to a grain, before it is sent.
type GrainCall struct {
	Call
	Kind, Identity string
	Message        proto.Message
	Timeout        time.Duration
	// Fail returns the error of a call that was not delivered, or whose outcome is unknown.
	// IsUnknown distinguishes the two.
	Fail      func(isUnknown bool, cause error) error
	IsUnknown func(error) bool
	// Copy returns the same call with a different timeout, or nil if the call cannot outlive its
	// caller.
	Copy func(timeout time.Duration) Call
}

// A Turn describes the handling of one message by a durable grain, after the grain's code has
// returned Err.
type Turn struct {
	Kind, Identity string
	Message        proto.Message
	// IsCall is false for a reminder, and for a message of Tell.
	IsCall bool
	Err    error
}

// The errors with which the kit ends a turn. After ErrTurnRepeated, the message arrives again, as
// after a crash.
var (
	ErrTurnDiscarded = errors.New("raftactortest discards the turn")
	ErrTurnRepeated  = fmt.Errorf("%w, and repeats its message", ErrTurnDiscarded)
)

// A RaftActor describes a running member to the test kit.
type RaftActor struct {
	Group string
	PID   *actor.PID
	// IsSpawned reports whether the program itself has called raft.Spawn.
	IsSpawned bool
	// Compact makes the member drop its log up to an index, as a store does when it needs the
	// space.
	Compact func(through uint64)
}
