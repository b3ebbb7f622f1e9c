package delivery

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/encoding/protowire"

	"example.com/raftactor/internal/platform/locks"
)

// Remoting's receiver limits the size of a gRPC frame. A single message above that limit breaks the
// connection, and so does each of its retries. Remoting reveals neither the limit nor why a
// connection was lost, and the receiver may have raised the limit. A large message is therefore
// sent anyway. If the connection is lost soon afterwards, the sender tests the next connection with
// a padding message that the receiver ignores. Messages of that size are rejected only if the
// padding also breaks a stable connection.
const (
	// suspicionTime is how long after a large message a lost connection may be due to that message.
	// Remoting keeps dialing for 10 s.
	suspicionTime = 15 * time.Second
	// A connection counts as stable once it has stayed up for stableTime. The wait is needed because
	// remoting reports its own closing of the previous connection as a further loss. A test of the
	// size limit gives up after stableWaitMax.
	stableTime, stableWaitMax = 500 * time.Millisecond, 5 * time.Second
	// breakTime is how long a test waits for a loss once the padding has been written. gRPC checks
	// a frame's size at its start, so the loss takes one round trip.
	breakTime = time.Second
	// verdictTime is how long a test's result stays valid. It limits the harm if an unrelated loss
	// has coincided with the test.
	verdictTime = time.Minute
	// doubtsMax is the number of losses after which an accepted size is tested again, because the
	// receiver may have restarted with a lower limit.
	doubtsMax = 3
)

// FrameAdvice is the end of an error text. It states remoting's limit for a frame, and how to raise
// it.
const FrameAdvice = "its limit is 4 MiB by default, and 32 MiB with remoting.Prepare; " +
	"to raise it, append grpc.MaxRecvMsgSize to the ServerOptions of that process's remote.Config"

// A Tracked wraps a message for Proto.Actor's remoting with callbacks, which tell the sender why
// the message is not delivered. Pass it to [Send] or [SendRequest]. The callbacks must not block.
type Tracked struct {
	Message any
	// OnTooLarge is called if the receiver rejects frames of the message's size. wasSent reports
	// that the message was passed to remoting, so that it may have reached an earlier process at
	// that address. The function is retained for a while after the message has been sent, so it
	// should not hold a reference to the message.
	OnTooLarge func(reason string, wasSent bool)
	// OnUnreachable is called instead of sending if the connection fails while a request waits.
	// It is nil for a reply, which waits for the next connection.
	OnUnreachable func()
	// IsObsolete may be nil. Once it is true, the message is dropped.
	IsObsolete *atomic.Bool

	queuedAt time.Time
}

// A frameLimit records what is known about the frame size limit at one address.
type frameLimit struct {
	mu locks.Mutex // held while a large message is sent, and during a test; guards all fields
	// suspects are the recent large messages, oldest first.
	suspects []suspect
	// acceptedBytes is the size of the largest message that no loss has followed. Sizes up to it
	// are not tested, so an unreliable network seldom gets them rejected. doubts counts the losses
	// in a row that have followed such messages.
	acceptedBytes, doubts int
	// rejectedBytes is the frame size that has broken a connection in the test at testedAt. That
	// result holds for verdictTime. It ends earlier if the connection is lost again, because the
	// receiver may have restarted with a different limit.
	rejectedBytes int
	testedAt      time.Time
}

// A suspect is a large message that was sent, and may have broken the connection.
type suspect struct {
	bytes      int
	sentAt     time.Time
	onTooLarge func(reason string, wasSent bool)
}

// sendLarge sends a message that exceeds the default limit, unless the receiver is known to reject
// it.
func (w *window) sendLarge(d delivery, t *Tracked, size int) {
	l := &w.limit
	l.mu.Lock()
	defer l.mu.Unlock()
	w.testSuspects()
	if !w.rejects(size) && w.makeRoom(t, size) {
		w.testSuspects() // an earlier message may have broken the connection meanwhile
	}
	if w.rejects(size) {
		t.OnTooLarge(w.describeExcess(size), false)
	} else if sentAt := time.Now(); w.sendPaced(d, t, size) {
		l.suspects = append(l.suspects, suspect{size, sentAt, t.OnTooLarge})
	}
}

// onLoss records that remoting has lost its connection, or has failed to connect.
func (w *window) onLoss() {
	w.lostAt.Store(new(time.Now()))
	go func() {
		w.limit.mu.Lock()
		defer w.limit.mu.Unlock()
		w.testSuspects()
	}()
}

// rejects reports whether the receiver is known to reject a size. The caller holds limit.mu.
func (w *window) rejects(size int) bool {
	l := &w.limit
	return size >= l.rejectedBytes && time.Since(l.testedAt) < verdictTime &&
		!w.isLostSince(l.testedAt)
}

func (w *window) describeExcess(size int) string {
	return fmt.Sprintf("about %d bytes do not fit into a frame of Proto.Actor's remoting at %s: %s",
		size, w.address, FrameAdvice)
}

// testSuspects finds out whether large messages have broken the connection, and reports that to
// their senders. The caller holds limit.mu.
func (w *window) testSuspects() {
	l := &w.limit
	for len(l.suspects) > 0 && time.Since(l.suspects[0].sentAt) > suspicionTime {
		// An earlier loss would have removed this suspect.
		l.acceptedBytes, l.doubts = max(l.acceptedBytes, l.suspects[0].bytes), 0
		l.suspects = slices.Delete(l.suspects, 0, 1)
	}
	if len(l.suspects) == 0 || !w.isLostSince(l.suspects[0].sentAt) {
		return
	}
	suspects, largest := l.suspects, 0
	l.suspects = nil
	for _, s := range suspects {
		largest = max(largest, s.bytes)
	}
	if largest <= l.acceptedBytes {
		if l.doubts++; l.doubts < doubtsMax {
			return
		}
		l.acceptedBytes, l.doubts = 0, 0
	}
	// Test the default limit first: most receivers have it, and one test then covers all larger sizes.
	for _, size := range []int{RemotingFrameBytesMax, largest} {
		if size <= l.acceptedBytes {
			continue
		}
		if !w.awaitStable() {
			return
		}
		if w.breaks(size) && w.awaitStable() {
			l.rejectedBytes, l.testedAt = size, time.Now()
			break
		}
	}
	for _, s := range suspects {
		if w.rejects(s.bytes) {
			s.onTooLarge(w.describeExcess(s.bytes), true)
		}
	}
}

// awaitStable waits for remoting to establish a connection that stays up, and reports whether it
// has.
func (w *window) awaitStable() bool {
	for began := time.Now(); time.Since(began) < stableWaitMax; {
		sentAt := time.Now()
		onEncode, writtenAt := w.watchWrite()
		SendMarker(w.system, w.address, onEncode)
		isStable := func() bool {
			at := writtenAt.Load()
			return at != nil && time.Since(*at) >= stableTime
		}
		poll(stableWaitMax-time.Since(began), func() bool {
			return w.isLostSince(sentAt) || isStable()
		})
		if isStable() && !w.isLostSince(sentAt) {
			return true
		}
	}
	return false
}

// breaks sends padding of the given size, and reports whether that breaks the connection.
func (w *window) breaks(size int) bool {
	to := actor.NewPID(w.address, ignoringProcess)
	padding := &actor.Unwatch{Watcher: to}
	unknownField := protowire.AppendTag(nil, protowire.MaxValidNumber, protowire.BytesType)
	padding.ProtoReflect().SetUnknown(protowire.AppendBytes(unknownField, make([]byte, size)))
	process, _ := w.system.ProcessRegistry.Get(to)
	sentAt := time.Now()
	onEncode, writtenAt := w.watchWrite()
	w.sendPaced(delivery{to, process, &marker{padding, onEncode}}, nil, size)
	isLost := func() bool { return w.isLostSince(sentAt) }
	poll(suspicionTime, func() bool { return isLost() || writtenAt.Load() != nil })
	poll(breakTime, isLost)
	return isLost()
}

// watchWrite returns the callback for a marker, and the time at which remoting has written that
// marker's frame, which is nil until then. In a busy process, writing a large frame takes seconds,
// and the loss that it causes must not be missed, or blamed on the next frame. The callback sends a
// second marker, which remoting encodes only after the write.
func (w *window) watchWrite() (onEncode func(), writtenAt *atomic.Pointer[time.Time]) {
	writtenAt = new(atomic.Pointer[time.Time])
	onWritten := func() { writtenAt.CompareAndSwap(nil, new(time.Now())) }
	return sync.OnceFunc(func() { go SendMarker(w.system, w.address, onWritten) }), writtenAt
}

// poll waits until a condition holds, or until the timeout.
func poll(timeout time.Duration, holds func() bool) {
	for began := time.Now(); !holds() && time.Since(began) < timeout; {
		time.Sleep(10 * time.Millisecond)
	}
}
