package async

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Remoting dials for 10 s, and then drops its queue. Each failed dial leaks a connection, so the
// pauses between attempts grow. The last attempt is after 25 minutes.
const repeatPauseMin, repeatPauseMax = 12 * time.Second, 15 * time.Minute

// SendUntilConnected sends a message to a subscriber behind remoting, after the earlier ones. It
// repeats the message while that is needed, until remoting has had a connection for it.
//
// The message may wait in remoting's queue until a new process has the subscriber's address. So
// remoting's goroutine calls isNeeded once more, when it encodes the message.
func SendUntilConnected(
	system *actor.ActorSystem, to *actor.PID, process actor.Process, message proto.Message,
	isNeeded func() bool,
) {
	var isSent atomic.Bool
	choose := func() proto.Message {
		if isSent.Swap(true) || !isNeeded() {
			return &actor.Unwatch{Watcher: actor.NewPID(to.Address, "eventstream")} // no effect
		}
		return message
	}
	var try func(pause time.Duration)
	try = func(pause time.Duration) {
		if isSent.Load() || !isNeeded() {
			return
		}
		delivery{to, process, lateMessage(sync.OnceValue(choose))}.run(system)
		if pause <= repeatPauseMax {
			time.AfterFunc(pause, func() { try(2 * pause) })
		}
	}
	AfterSent(system, to, process, func() { try(repeatPauseMin) })
}

// A lateMessage chooses its content when it is encoded. It must return the same one at each call.
type lateMessage func() proto.Message

// ProtoReflect implements [proto.Message].
func (m lateMessage) ProtoReflect() protoreflect.Message { return m().ProtoReflect() }

// IgnoreDeadLetterLogging keeps it out of Proto.Actor's logs.
func (lateMessage) IgnoreDeadLetterLogging() {}
