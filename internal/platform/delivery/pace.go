package delivery

import (
	"maps"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/platform/locks"
)

// Proto.Actor's remoting puts all messages that wait for an address into one frame, and a frame
// above the receiver's limit breaks the stream, with the application's messages in it. Remoting
// acknowledges nothing. But it encodes a message when it builds its frame, so an encoded marker
// shows that the earlier messages have left the queue.
const (
	// RemotingFrameBytesMax is gRPC's default limit for a frame.
	RemotingFrameBytesMax = 4 << 20
	// windowBytes limits the bytes that this module leaves in remoting's queue for one address, and so
	// its share of a frame. A single message may exceed it.
	windowBytes = 1 << 20
	// A marker is sent again after markerInterval, because a lost connection drops its queue. If no
	// marker is encoded within markerTimeout, the other system counts as gone, and messages no longer
	// wait for the queue to drain.
	markerInterval, markerTimeout = time.Second, time.Minute
)

// envelopeBytes is the approximate size that remoting adds to a message, besides its names and
// headers.
const envelopeBytes = 96

// ignoringProcess is the name of a process that exists in every actor system, and ignores system
// messages.
const ignoringProcess = "eventstream"

// IsRemoting reports whether a process forwards messages to a remote actor through Proto.Actor's
// remoting.
func IsRemoting(process actor.Process) bool { return remotingTypeName(process) != "" }

// LostAddress returns the address in an event with which Proto.Actor's remoting reports a lost
// connection, or a failed attempt to connect. For any other event, isLoss is false.
func LostAddress(event any) (address string, isLoss bool) {
	if remotingTypeName(event) != "EndpointTerminatedEvent" {
		return "", false
	}
	return reflect.ValueOf(event).Elem().FieldByName("Address").String(), true
}

// remotingTypeName returns the name of the type to which value points, if Proto.Actor's package
// remote declares that type, and otherwise "". It uses reflection, because importing that package
// would link gRPC into every program.
func remotingTypeName(value any) string {
	t := reflect.TypeOf(value)
	if t == nil || t.Kind() != reflect.Pointer ||
		t.Elem().PkgPath() != "github.com/asynkron/protoactor-go/remote" {
		return ""
	}
	return t.Elem().Name()
}

// A window limits the bytes that wait in remoting's queue for one address.
type window struct {
	system  *actor.ActorSystem
	address string
	lastUse time.Time // guarded by the mutex of windows
	// lostAt is the time at which remoting has last lost its connection, or nil.
	lostAt atomic.Pointer[time.Time]
	limit  frameLimit // lock its mutex before mu

	mu locks.Mutex // held while a message waits or is sent
	// bytes is the size of the messages that were sent after the last marker that has left the
	// queue. Guarded by mu.
	bytes int
	// isGone is true if remoting has encoded no marker for markerTimeout, so that the other system
	// counts as gone. The next encoded marker resets it.
	isGone atomic.Bool
}

// windows contains the window of each address.
type windows struct {
	system      *actor.ActorSystem
	subscribing sync.Once // a system without remoting needs no events

	mu        sync.Mutex
	byAddress map[string]*window // guarded by mu
}

func (all *windows) of(address string) *window {
	all.subscribing.Do(func() { all.system.EventStream.Subscribe(all.onEvent) })
	all.mu.Lock()
	defer all.mu.Unlock()
	w := all.byAddress[address]
	if w == nil {
		maps.DeleteFunc(all.byAddress, func(_ string, w *window) bool {
			return time.Since(w.lastUse) > 2*markerTimeout
		})
		w = &window{system: all.system, address: address}
		all.byAddress[address] = w
	}
	w.lastUse = time.Now()
	return w
}

// onEvent records a lost connection in its address's window, if the event reports one.
func (all *windows) onEvent(event any) {
	address, isLoss := LostAddress(event)
	if !isLoss {
		return
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if w := all.byAddress[address]; w != nil {
		w.onLoss()
	}
}

func (w *window) isLostSince(t time.Time) bool {
	lostAt := w.lostAt.Load()
	return lostAt != nil && lostAt.After(t)
}

// send sends a message when there is room for it.
func (w *window) send(d delivery) {
	t, isTracked := d.message.(*Tracked)
	if isTracked {
		d.message = t.Message
	}
	if size := frameBytes(d); isTracked && size > RemotingFrameBytesMax {
		w.sendLarge(d, t, size)
	} else {
		w.sendPaced(d, t, size)
	}
}

// frameBytes returns the size of a frame with one message, or slightly more.
func frameBytes(d delivery) int {
	_, posted, sender := actor.UnwrapEnvelope(d.message)
	message, _ := posted.(proto.Message)
	size := envelopeBytes + proto.Size(message) + proto.Size(d.to) + proto.Size(sender)
	for key, value := range HeadersOf(d.message) {
		size += len(key) + len(value) + 10 // with tags and lengths
	}
	return size
}

// sendPaced sends a message when it fits into the window, and reports whether it was sent. t may be
// nil.
func (w *window) sendPaced(d delivery, t *Tracked, size int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.drainFor(t, size) {
		if t.OnUnreachable != nil {
			t.OnUnreachable()
		}
		return false
	}
	w.bytes += size
	d.run(w.system)
	return true
}

// makeRoom waits until a message fits into the window, and reports whether the message still has to
// be sent. The caller must not hold mu.
func (w *window) makeRoom(t *Tracked, size int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.drainFor(t, size)
}

// drainFor waits until a message fits into the window. It reports whether the message still has to
// be sent. The caller holds mu.
func (w *window) drainFor(t *Tracked, size int) bool {
	isDropped := func() bool {
		return t != nil && (t.IsObsolete != nil && t.IsObsolete.Load() ||
			t.OnUnreachable != nil && w.isLostSince(t.queuedAt))
	}
	if w.bytes > 0 && w.bytes+size > windowBytes && w.drain(isDropped) {
		w.bytes = 0
	}
	return !isDropped()
}

// drain waits until the messages that were sent have left the queue, or their receiver counts as
// gone. It returns false if it is canceled first.
func (w *window) drain(isCanceled func() bool) bool {
	encoded := make(chan struct{})
	onEncode := sync.OnceFunc(func() {
		w.isGone.Store(false)
		close(encoded)
	})
	for range markerTimeout / markerInterval {
		if isCanceled() {
			return false
		}
		SendMarker(w.system, w.address, onEncode)
		patience := markerInterval
		if w.isGone.Load() {
			patience /= 10 // wait only briefly, in case the system is back
		}
		select {
		case <-encoded:
			return true
		case <-time.After(patience):
			if w.isGone.Load() {
				return true
			}
		}
	}
	w.isGone.Store(true)
	return true
}

// SendMarker sends a marker, which the other system ignores, through Proto.Actor's remoting.
// Remoting calls onEncode, possibly more than once, when it has a connection and the earlier
// messages have left its queue. It drops the marker if it cannot connect.
func SendMarker(system *actor.ActorSystem, address string, onEncode func()) {
	to := actor.NewPID(address, ignoringProcess)
	process, _ := system.ProcessRegistry.Get(to)
	delivery{to, process, &marker{&actor.Unwatch{Watcher: to}, onEncode}}.run(system)
}

// A marker is a message that reports when it is encoded.
type marker struct {
	message  proto.Message
	onEncode func()
}

// ProtoReflect implements [proto.Message].
func (m *marker) ProtoReflect() protoreflect.Message {
	m.onEncode()
	return m.message.ProtoReflect()
}

// IgnoreDeadLetterLogging keeps an undelivered marker out of Proto.Actor's logs.
func (*marker) IgnoreDeadLetterLogging() {}
