package delivery

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
)

// These constants bound the backoff of SendUntilConnected. Remoting dials for 10 s, and then drops
// its queue. Each failed dial leaks a connection, so the pauses between attempts grow. The last
// attempt is after 25 minutes.
const repeatPauseMin, repeatPauseMax = 12 * time.Second, 15 * time.Minute

// restartPauseMax limits how long SendUntilConnected waits after a reconnect. If the subscriber's
// process has restarted, it can subscribe again during this time, which makes the message obsolete.
const restartPauseMax = time.Second

// SendUntilConnected sends a message to a subscriber through Proto.Actor's remoting, after all
// earlier messages. It retries as long as isNeeded returns true, until remoting has sent the
// message on a connection.
//
// If the message waited in remoting's queue, it could reach a new process that has taken over the
// subscriber's address. Only a harmless marker (see [SendMarker]) therefore waits in that queue.
// Once there is a connection, the message follows after a pause, if it is still needed. The pause
// is no longer than the outage, so it hardly delays a subscriber that has only lost its connection.
func SendUntilConnected(
	system *actor.ActorSystem, to *actor.PID, process actor.Process, message proto.Message,
	isNeeded func() bool,
) {
	var isSent, isScheduled atomic.Bool
	d := delivery{to, process, &marker{message, func() { isSent.Store(true) }}}
	lostAt := time.Now()
	send := func() {
		if !isSent.Load() && isNeeded() {
			d.run(system)
		}
		isScheduled.Store(false)
	}
	onConnected := func() {
		if !isScheduled.Swap(true) {
			time.AfterFunc(min(time.Since(lostAt), restartPauseMax), send)
		}
	}
	var try func(pause time.Duration)
	try = func(pause time.Duration) {
		if isSent.Load() || !isNeeded() {
			return
		}
		SendMarker(system, to.Address, sync.OnceFunc(onConnected))
		if pause <= repeatPauseMax {
			time.AfterFunc(pause, func() { try(2 * pause) })
		}
	}
	AfterSent(system, to, process, func() { try(repeatPauseMin) })
}
