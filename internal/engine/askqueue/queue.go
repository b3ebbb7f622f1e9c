package askqueue

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/tracing"
	"example.com/raftactor/raftpb"
)

// A Client sends the commands of a queue, which have results of type R.
type Client[R any] interface {
	// Send puts a command in flight, unless it returns an error. If there is no room, it waits for
	// some, or without wait returns [raftpb.ErrOverloaded]. It reports failures if Done is nil.
	// waited is the command's time in the queue.
	Send(c Command[R], waited time.Duration, wait bool) error
	// HasRoom reports whether Send would find room for a command.
	HasRoom(command []byte) bool
	Progress() Progress
}

// A Command is an encoded command on its way to the client.
type Command[R any] struct {
	// Context has the deadline and the trace.
	Context context.Context
	Data    []byte
	// Done gets the outcome exactly once, on any goroutine, and must not block. It may be nil.
	Done func(R, error)
	// After, unless it is nil, is closed when the command may be sent.
	After <-chan struct{}
	// Asker is zero unless an actor sends the command.
	Asker Asker

	waitsForRoom bool
}

// About so much memory belongs to a waiting command besides its data, and to its callback.
const commandBytes, callbackBytes = 64, 256

func (c *Command[R]) size() int64 {
	if c.Done == nil {
		return int64(len(c.Data)) + commandBytes
	}
	return int64(len(c.Data)) + commandBytes + callbackBytes
}

// Config configures a queue.
type Config struct {
	// BytesMax limits the waiting commands. A single one may be larger.
	BytesMax int64
	// FailsWithoutRoom lets no command of an actor wait for room among those in flight.
	FailsWithoutRoom bool
	// ErrClosed is the cause with which commands fail after [Queue.Finish].
	ErrClosed error
	Failures  *Failures
	System    *actor.ActorSystem
}

// A Queue has the waiting commands of one client. It is safe for concurrent use.
type Queue[R any] struct {
	cfg    Config
	client Client[R]
	// upgrade is nil unless each sender has its own order.
	upgrade  *upgrade[R]
	isClosed atomic.Bool
	// firstSuffix is set before the first command.
	firstSuffix []byte
	// closing is set by a call of Finish with a deadline.
	closing atomic.Pointer[Closing]
	// patient counts the waits that lift the timeouts of commands which no caller awaits.
	patient atomic.Int32
	// count and bytes measure the commands in upgrade and in line. count includes calls of Send.
	count, bytes atomic.Int64
	// isBusy: the goroutine of run has not sent all of line yet. It changes with mu held.
	isBusy atomic.Bool

	mu   sync.Mutex
	line []*batch[R] // guarded by mu
}

// A Holder is embedded in the client, under an unexported name. It gives this module access to the
// queue through [Of], and adds nothing to the client's API.
type Holder[R any] struct{ queue *Queue[R] }

func (h Holder[R]) held() *Queue[R] { return h.queue }

// Of returns the queue of a client.
func Of[R any](client interface{ held() *Queue[R] }) *Queue[R] { return client.held() }

// New returns an empty queue in its holder. It has goroutines only while commands wait.
func New[R any](client Client[R], cfg Config) Holder[R] {
	return Holder[R]{&Queue[R]{cfg: cfg, client: client}}
}

// Failures returns the place for failures that reach no callback.
func (q *Queue[R]) Failures() *Failures { return q.cfg.Failures }

// SetFirstSuffix names an end of commands that only the first command of a group needs. Call it
// before the first command.
func (q *Queue[R]) SetFirstSuffix(suffix string) { q.firstSuffix = []byte(suffix) }

// TrimFirstSuffix returns a command for a group that has applied one.
func (q *Queue[R]) TrimFirstSuffix(command []byte) []byte {
	return bytes.TrimSuffix(command, q.firstSuffix)
}

// Ask sends a command of an actor, now or later. It does not wait, and copies the command's data.
func (q *Queue[R]) Ask(sender *actor.PID, c Command[R]) {
	if err := q.ask(sender, c); err != nil {
		q.fail(&c, err)
	}
}

func (q *Queue[R]) ask(sender *actor.PID, c Command[R]) error {
	if err := q.Err(); err != nil {
		return err
	}
	if isHeld, err := q.upgrade.hold(sender, c); isHeld || err != nil {
		return err
	}
	c.waitsForRoom = !q.cfg.FailsWithoutRoom
	// A try that finds no room would leave a failed span.
	isFutile := c.waitsForRoom && tracing.IsTraced(c.Context) && !q.client.HasRoom(c.Data)
	if c.After == nil && !q.isBusy.Load() && !isFutile {
		err := q.client.Send(c, 0, false)
		if !c.waitsForRoom || !errors.Is(err, raftpb.ErrOverloaded) {
			return err
		}
	}
	if err := q.reserve(&c); err != nil {
		return err
	}
	q.push(c)
	return nil
}

// Submit is Send for the one sender that all goroutines are together.
func (q *Queue[R]) Submit(ctx context.Context, command []byte, done func(R, error)) error {
	for q.Err() == nil && ctx.Err() == nil {
		isHeld, err := q.upgrade.hold(nil, Command[R]{Context: ctx, Data: command, Done: done})
		if isHeld {
			return nil
		}
		if err == nil {
			break
		}
		time.Sleep(checkPause) // the queue is full
	}
	return q.Send(ctx, command, done, true)
}

// Send is [Client.Send] after the commands that wait in line.
func (q *Queue[R]) Send(
	ctx context.Context, command []byte, done func(R, error), wait bool,
) error {
	if err := q.Err(); err != nil {
		return err
	}
	q.count.Add(1)
	defer q.count.Add(-1)
	var waited time.Duration
	switch {
	case !q.isBusy.Load():
	case wait:
		began := time.Now()
		q.awaitLine(ctx)
		waited = time.Since(began)
	default:
		return overloaded("earlier commands of actors wait for room")
	}
	return q.client.Send(Command[R]{Context: ctx, Data: command, Done: done}, waited, wait)
}

// reserve counts a command that is going to wait, and copies its data.
func (q *Queue[R]) reserve(c *Command[R]) error {
	if total := q.bytes.Add(c.size()); total > q.cfg.BytesMax && total > c.size() {
		q.bytes.Add(-c.size())
		return errFull
	}
	q.count.Add(1)
	c.Data = bytes.Clone(c.Data)
	return nil
}

// release undoes reserve for a command that is in flight, or fails with err.
func (q *Queue[R]) release(c *Command[R], err error) {
	if err != nil {
		q.fail(c, err)
	}
	q.bytes.Add(-c.size())
	q.count.Add(-1)
}

func (q *Queue[R]) fail(c *Command[R], err error) {
	if c.Done == nil {
		q.cfg.Failures.Report(err)
		return
	}
	c.Done(*new(R), err)
}

var errFull = overloaded("the waiting commands have reached InFlightBytesMax")

func overloaded(cause string) error {
	return notApplied(fmt.Errorf("%w: %s: wait for earlier results", raftpb.ErrOverloaded, cause))
}

func notApplied(cause error) error {
	return fmt.Errorf("raft: proposing: %w: %w", raftpb.ErrNotApplied, cause)
}
