package askqueue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// Versions describe the versions of a program's commands and of its group.
type Versions struct {
	// Own is the program's version. No command needs a higher one.
	Own uint32
	// Needed returns the oldest version that can apply a command.
	Needed func(command []byte) uint32
	// Status returns the status of a member.
	Status func(context.Context) (*raftpb.Status, error)
	// Running is done when waiting has no use any more, as after the end of the client.
	Running context.Context
}

// While commands are held, their contexts are checked after each checkPause, and the group's
// version after each statusPause.
const checkPause, statusPause = 10 * time.Millisecond, 100 * time.Millisecond

// An upgrade holds the commands that need a newer version than the group has, and the later
// commands of their senders.
type upgrade struct {
	Versions
	queue *Queue
	// allowed is the highest version of a command that has passed. The group requires that version
	// from then on, whereas a version that it has only reached may be rolled back.
	allowed atomic.Uint32

	mu sync.Mutex
	// Guarded by mu.

	held    []heldCommand
	senders map[*actor.PID]bool // of held
}

type heldCommand struct {
	Command
	sender  *actor.PID
	version uint32
}

// OrderPerSender lets a command that needs a newer version hold up only its own sender. Call it
// before the first command.
func (q *Queue) OrderPerSender(v Versions) {
	q.upgrade = &upgrade{Versions: v, queue: q, senders: map[*actor.PID]bool{}}
}

// hold takes a command that has to wait, or returns an error if the queue is full. u may be nil.
func (u *upgrade) hold(sender *actor.PID, c Command) (isHeld bool, err error) {
	if u == nil || u.allowed.Load() == u.Own {
		return false, nil
	}
	version := min(u.Needed(c.Data), u.Own)
	u.mu.Lock()
	defer u.mu.Unlock()
	if version <= u.allowed.Load() && !u.senders[sender] {
		return false, nil
	}
	if err := u.queue.reserve(&c); err != nil {
		return false, err
	}
	c.waitsForRoom = true // the held commands may be more than fit in flight
	if len(u.held) == 0 {
		go u.run()
	}
	u.held, u.senders[sender] = append(u.held, heldCommand{c, sender, version}), true
	return true, nil
}

// A report has the version that the group has reached, or the reason why that is not known.
type report struct {
	version uint32
	err     error
}

var errNoLeader = errors.New("no leader has reported the group's version")

// run ends when no command is held.
func (u *upgrade) run() {
	ctx, cancel := context.WithCancel(u.Running)
	defer cancel()
	reports, last := make(chan report), report{err: errNoLeader}
	go u.poll(ctx, reports)
	for hasMore := true; hasMore; {
		select {
		case last = <-reports:
		case <-time.After(checkPause):
		case <-ctx.Done():
			last = report{version: u.Own} // the client rejects the commands
		}
		var expired []heldCommand
		expired, hasMore = u.advance(last.version)
		for i := range expired {
			u.queue.release(&expired[i].Command, last.explain(expired[i].Context.Err()))
		}
	}
}

func (u *upgrade) poll(ctx context.Context, reports chan<- report) {
	for ctx.Err() == nil {
		status, err := u.Status(ctx)
		r := report{version: status.GetGroupVersion()}
		if errors.Is(err, raftpb.ErrDenied) { // only the commands themselves can find out
			r.version = u.Own
		} else if status.GetLeader() == 0 {
			r.err = cmp.Or(err, errNoLeader)
		}
		select {
		case reports <- r:
			_ = async.Sleep(ctx, statusPause)
		case <-ctx.Done():
		}
	}
}

// advance passes the commands that a version allows to the line, and removes the expired ones.
func (u *upgrade) advance(reached uint32) (expired []heldCommand, hasMore bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	allowed := u.allowed.Load()
	clear(u.senders)
	u.held = slices.DeleteFunc(u.held, func(c heldCommand) bool {
		switch {
		case c.Context.Err() != nil:
			expired = append(expired, c)
		case u.senders[c.sender] || c.version > max(reached, allowed):
			u.senders[c.sender] = true
			return false
		default:
			allowed = max(allowed, c.version)
			u.queue.push(c.Command)
		}
		return true
	})
	u.allowed.Store(allowed) // last, so that no new command passes those of its sender
	if len(u.held) == 0 {
		u.held = nil
	}
	return expired, u.held != nil
}

// explain returns the error of a held command whose context has ended.
func (r report) explain(cause error) error {
	if r.err != nil {
		return notApplied(fmt.Errorf("%w: %v", cause, r.err))
	}
	rejected := &raftpb.Rejected{
		Code: raftpb.Code_CHANGE_IN_PROGRESS, Outcome: raftpb.Outcome_NOT_APPLIED,
		Detail: fmt.Sprintf("the group has version %d, and the command or an earlier one of its "+
			"sender needs a newer one: upgrade all members", r.version),
	}
	return fmt.Errorf("raft: proposing: %w: %w", cause, rejected.Err())
}
