package client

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

	"example.com/raftactor/internal/platform/retry"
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
	// Running is a context that ends when held commands should stop waiting, for example because the
	// client is closed.
	Running context.Context
}

// While commands are held, their contexts are checked after each checkPause, and the group's
// version after each statusPause.
const checkPause, statusPause = 10 * time.Millisecond, 100 * time.Millisecond

// A versionGate holds the commands that need a newer version than the group has, and the later
// commands of their senders.
//
// All ordered commands of a client form one sequence, so that a leader has to track only one number
// for each client. A command that the group refuses for its version would block all later commands
// in that sequence. The gate keeps the command out of the sequence until the group's status shows
// the version. It has not been sent until then, so its outcome is never in doubt.
type versionGate struct {
	Versions
	backlog *backlog
	// allowed is the highest version needed by any command that has passed the gate. The group
	// requires that version from then on, whereas a version that it has merely reached may still be
	// rolled back.
	allowed atomic.Uint32

	// mu is locked before the mutex of the backlog.
	mu sync.Mutex
	// Guarded by mu.

	held    []heldCommand
	senders map[*actor.PID]bool // the senders of the commands in held
}

type heldCommand struct {
	Call
	sender  *actor.PID
	version uint32
}

// OrderPerSender lets a command that needs a newer version hold up only its own sender. Call it
// before the first command.
func (c *Client) OrderPerSender(v Versions) {
	c.versionGate = &versionGate{Versions: v, backlog: &c.backlog, senders: map[*actor.PID]bool{}}
}

// hold keeps a command at the gate if it has to wait, and reports whether it has done so. It
// returns an error if the backlog is full. g may be nil.
func (g *versionGate) hold(sender *actor.PID, c Call) (isHeld bool, err error) {
	if g == nil || g.allowed.Load() == g.Own {
		return false, nil
	}
	version := min(g.Needed(c.Data), g.Own)
	g.mu.Lock()
	defer g.mu.Unlock()
	if version <= g.allowed.Load() && !g.senders[sender] {
		return false, nil
	}
	if err := g.backlog.reserve(&c); err != nil {
		return false, err
	}
	c.waitsForRoom = true // the gate may release more commands than InFlightMax
	if len(g.held) == 0 {
		go g.run()
	}
	g.held, g.senders[sender] = append(g.held, heldCommand{c, sender, version}), true
	return true, nil
}

// A versionReport has the version that the group has reached, or the reason why that is unknown.
type versionReport struct {
	version uint32
	err     error
}

var errNoLeader = errors.New("no leader has reported the group's version")

// run releases held commands as the group's version allows. It returns when no command is held.
func (g *versionGate) run() {
	ctx, cancel := context.WithCancel(g.Running)
	defer cancel()
	reports, last := make(chan versionReport), versionReport{err: errNoLeader}
	go g.poll(ctx, reports)
	for hasMore := true; hasMore; {
		select {
		case last = <-reports:
		case <-time.After(checkPause):
		case <-ctx.Done():
			last = versionReport{version: g.Own} // release all: the client will fail them
		}
		var expired []heldCommand
		expired, hasMore = g.advance(last.version)
		for i := range expired {
			g.backlog.release(&expired[i].Call, last.explain(expired[i].Context.Err()))
		}
	}
}

func (g *versionGate) poll(ctx context.Context, reports chan<- versionReport) {
	for ctx.Err() == nil {
		status, err := g.Status(ctx)
		r := versionReport{version: status.GetGroupVersion()}
		if errors.Is(err, raftpb.ErrDenied) { // the status is forbidden: just try the commands
			r.version = g.Own
		} else if status.GetLeader() == 0 {
			r.err = cmp.Or(err, errNoLeader)
		}
		select {
		case reports <- r:
			_ = retry.Sleep(ctx, statusPause)
		case <-ctx.Done():
		}
	}
}

// advance passes the commands that a version allows to the backlog, and removes the expired ones.
func (g *versionGate) advance(reached uint32) (expired []heldCommand, hasMore bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	allowed := g.allowed.Load()
	clear(g.senders)
	g.held = slices.DeleteFunc(g.held, func(c heldCommand) bool {
		switch {
		case c.Context.Err() != nil:
			expired = append(expired, c)
		case g.senders[c.sender] || c.version > max(reached, allowed):
			g.senders[c.sender] = true
			return false
		default:
			allowed = max(allowed, c.version)
			g.backlog.push(c.Call)
		}
		return true
	})
	g.allowed.Store(allowed) // last, so that no new command overtakes held ones of its sender
	if len(g.held) == 0 {
		g.held = nil
	}
	return expired, g.held != nil
}

// explain returns the error of a held command whose context has ended.
func (r versionReport) explain(cause error) error {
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
