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

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/engine/tracing"
	"example.com/raftactor/raftpb"
)

// A Client sends the commands of a queue.
type Client interface {
	// Send puts a command in flight, unless it returns an error. If there is no room, it waits for
	// some, or without wait returns [raftpb.ErrOverloaded]. It reports failures if Done is nil.
	// waited is the command's time in the queue.
	Send(c Command, waited time.Duration, wait bool) error
	// HasRoom reports whether Send would find room for a command.
	HasRoom(command []byte) bool
	Progress() Progress
	// Peers returns the addresses of the members in other processes. If it knows of none, it
	// returns that of its own actor system.
	Peers() []string
}

// A Command is an encoded command on its way to the client.
type Command struct {
	// Context has the deadline and the trace.
	Context context.Context
	Data    []byte
	// Done gets the outcome exactly once, on any goroutine, and must not block. It may be nil.
	Done func(machine.Result, error)
	// After, unless it is nil, is closed when the command may be sent.
	After <-chan struct{}
	// Asker is zero unless an actor sends the command.
	Asker Asker
	// HasDefaultTimeout reports that the program has not chosen the deadline, which may give way.
	HasDefaultTimeout bool

	waitsForRoom bool
}

// About so much memory belongs to a waiting command besides its data, and to its callback.
const commandBytes, callbackBytes = 64, 256

func (c *Command) size() int64 {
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
type Queue struct {
	cfg    Config
	client Client
	// upgrade is nil unless each sender has its own order.
	upgrade  *upgrade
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
	line []*batch // guarded by mu
}

// New returns an empty queue. It has goroutines only while commands wait.
func New(client Client, cfg Config) *Queue { return &Queue{cfg: cfg, client: client} }

// Failures returns the place for failures that reach no callback.
func (q *Queue) Failures() *Failures { return q.cfg.Failures }

// SetFirstSuffix names an end of commands that only the first command of a group needs. Call it
// before the first command.
func (q *Queue) SetFirstSuffix(suffix string) { q.firstSuffix = []byte(suffix) }

// TrimFirstSuffix returns a command for a group that has applied one.
func (q *Queue) TrimFirstSuffix(command []byte) []byte {
	return bytes.TrimSuffix(command, q.firstSuffix)
}

// Ask sends a command of an actor, now or later. It does not wait, and copies the command's data.
func (q *Queue) Ask(sender *actor.PID, c Command) {
	if err := q.ask(sender, c); err != nil {
		q.fail(&c, err)
	}
}

func (q *Queue) ask(sender *actor.PID, c Command) error {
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
func (q *Queue) Submit(
	ctx context.Context, command []byte, done func(machine.Result, error),
) error {
	for q.Err() == nil && ctx.Err() == nil {
		isHeld, err := q.upgrade.hold(nil, Command{Context: ctx, Data: command, Done: done})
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
func (q *Queue) Send(
	ctx context.Context, command []byte, done func(machine.Result, error), wait bool,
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
	return q.client.Send(Command{Context: ctx, Data: command, Done: done}, waited, wait)
}

// reserve counts a command that is going to wait, and copies its data.
func (q *Queue) reserve(c *Command) error {
	if total := q.bytes.Add(c.size()); total > q.cfg.BytesMax && total > c.size() {
		q.bytes.Add(-c.size())
		return errFull
	}
	q.count.Add(1)
	c.Data = bytes.Clone(c.Data)
	return nil
}

// release undoes reserve for a command that is in flight, or fails with err.
func (q *Queue) release(c *Command, err error) {
	if err != nil {
		q.fail(c, err)
	}
	q.bytes.Add(-c.size())
	q.count.Add(-1)
}

func (q *Queue) fail(c *Command, err error) {
	if c.Done == nil {
		q.cfg.Failures.Report(err)
		return
	}
	c.Done(machine.Result{}, err)
}

var errFull = overloaded("the waiting commands have reached InFlightBytesMax")

func overloaded(cause string) error {
	return notApplied(fmt.Errorf("%w: %s: wait for earlier results", raftpb.ErrOverloaded, cause))
}

func notApplied(cause error) error {
	return fmt.Errorf("raft: proposing: %w: %w", raftpb.ErrNotApplied, cause)
}
