package group

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/persist"
)

// Snapshot saves the state now, so that the log can be shortened.
func (g *Group) Snapshot(ctx context.Context) error {
	_, err := g.client.TakeSnapshot(ctx, g.runningMember(ctx))
	return err
}

// runningMember returns one of the members that get the requests, if possible one that replies.
func (g *Group) runningMember(ctx context.Context) *actor.PID {
	if len(g.entries) > 1 {
		if status, err := g.Status(ctx); err == nil {
			return MembersAt(g.cfg.Name, status.Address)[0]
		}
	}
	return g.entries[0]
}

// stalledMs is the time without progress after which a backup does not wait for a machine.
const stalledMs = 1000

// backupMember is runningMember, but the leader replaces a follower that may never have all
// commands: one that is not ready, or that lacks room on its disk and so drops entries.
func (g *Group) backupMember(ctx context.Context) *actor.PID {
	status, err := g.Status(ctx)
	if err != nil {
		return g.entries[0]
	}
	leader := raftstatus.Member(status, status.Leader).GetAddress()
	isFull := raftstatus.HasFullDisk(status) ||
		raftstatus.Has(status, raft.Problem_DISK_NEARLY_FULL)
	isUnready := errors.Is(&raft.UnhealthyError{Problems: status.Problems}, raft.ErrNotReady) ||
		status.MachineStalledMs >= stalledMs
	switch {
	case (isFull || isUnready) && status.Leader != status.Id && leader != "":
		return MembersAt(g.cfg.Name, leader)[0]
	case len(g.entries) > 1:
		return MembersAt(g.cfg.Name, status.Address)[0]
	}
	return g.entries[0]
}

// Backup writes a copy of the group's state, with all commands that were acknowledged before.
func (g *Group) Backup(ctx context.Context, w io.Writer) error {
	member := g.backupMember(ctx)
	first, abandon := context.WithCancel(ctx)
	defer abandon()
	// chosen is set once: by the reply of the first member, or by its replacement.
	var chosen atomic.Pointer[actor.PID]
	searching, endSearch := context.WithCancel(first)
	go func() {
		other := g.replacement(searching, member)
		if other != nil && chosen.CompareAndSwap(nil, other) {
			abandon()
		}
	}()
	meta, state, err := g.client.OpenSnapshot(first, member)
	if endSearch(); !chosen.CompareAndSwap(nil, member) {
		meta, state, err = g.client.OpenSnapshot(ctx, chosen.Load())
	}
	if err != nil {
		return g.Explain(err)
	}
	return persist.WriteBackup(w, g.cfg.Name, meta, state)
}

// replacement returns a better member for a backup, or nil if this one is ready first. A fault
// shows in its status only after a second, and a new leader may be known still later.
func (g *Group) replacement(ctx context.Context, member *actor.PID) *actor.PID {
	for range async.Attempts(ctx, PauseMin, PauseMax) {
		limited, cancel := context.WithTimeout(ctx, 3*stalledMs*time.Millisecond/2)
		_, err := g.client.Ready(limited, member)
		if cancel(); err == nil {
			break
		}
		if other := g.backupMember(ctx); ctx.Err() == nil && !other.Equal(member) {
			return other
		}
	}
	return nil
}
