package raftactor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

const (
	// votersMax is the number of voters from which on a new member stays a learner. More voters
	// would make commits slower, and the group hardly safer.
	votersMax = 5
	// joinTimeout limits the time in which a new member is added to the group.
	joinTimeout = 10 * time.Second
	// joinersMax limits the IDs that a new member tries.
	joinersMax = 32
	// promotionPause is the pause between attempts to promote a new member.
	promotionPause = 100 * time.Millisecond
	// settlePauseMin and settlePauseMax are the pauses between attempts of a member to settle.
	settlePauseMin, settlePauseMax = 50 * time.Millisecond, time.Second
)

// memberAt returns any member of a group at an address.
func memberAt(group, address string) *actor.PID {
	return actor.NewPID(address, raft.Name(group, 0))
}

// idFile contains the ID of a member that has joined a group.
func idFile(dir, group string) string { return filepath.Join(dir, group+".member") }

// join adds a member to its group, and returns its ID. A member with a directory keeps its ID. If a
// crash has left the file empty, the group knows the ID by the address.
func join(system *actor.ActorSystem, group string, o Options) (id raft.ID, err error) {
	file := idFile(o.Dir, group)
	if text, err := os.ReadFile(file); err == nil && o.Dir != "" && len(text) > 0 {
		number, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s contains %q, want the number of this member", file, text)
		}
		if o.ID == 0 || o.ID == number {
			return raft.ID(number), nil
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
	defer cancel()
	client := raft.NewClient(system, memberAt(group, o.Join))
	defer client.Close()
	status, err := client.Status(ctx, memberAt(group, o.Join))
	if err != nil {
		return 0, fmt.Errorf("joining at %s: %w", o.Join, err)
	}
	newest := raft.ID(status.LastIndex) // so that no removed member had this ID
	for _, m := range status.Members {
		if m.Id == o.ID || o.ID == 0 && m.Address == o.address(nil) {
			id = raft.ID(m.Id) // it has lost its directory, or has none
		}
		newest = max(newest, raft.ID(m.Id))
	}
	switch {
	case id != 0:
	case o.ID != 0:
		id = o.id()
		err = client.AddMember(ctx, id, o.address(nil))
	default:
		for id = newest + 1; id <= newest+joinersMax; id++ { // others may just have taken IDs
			err = client.AddMember(ctx, id, o.address(nil))
			if !errors.Is(err, raft.ErrFailedPrecondition) {
				break
			}
		}
	}
	if err == nil && o.Dir != "" {
		err = os.WriteFile(file, fmt.Appendln(nil, uint64(id)), 0o600)
	}
	return id, err
}

// settle makes this member a voter, unless it is to be a learner or there are enough. If the group
// still expects the storage that this member has lost, it puts the new one in its place.
func (v *Value[S, C, R]) settle(isLearner bool) {
	if !v.isSettling.CompareAndSwap(false, true) {
		return
	}
	defer v.isSettling.Store(false)
	pause := settlePauseMin
	for !v.trySettle(v.running, isLearner) && sleep(v.running, pause) == nil {
		pause = min(2*pause, settlePauseMax)
	}
}

// trySettle reports whether there is nothing left to do.
func (v *Value[S, C, R]) trySettle(ctx context.Context, isLearner bool) bool {
	own, err := v.Status(ctx)
	if err != nil {
		return false
	}
	group, err := v.LeaderStatus(ctx)
	if err != nil {
		return false
	}
	voters := 0
	var known *raft.MemberInfo
	for _, m := range group.Members {
		if m.Voter {
			voters++
		}
		if m.Id == own.Id {
			known = m
		}
	}
	if known == nil {
		return true // the group has removed this member
	}
	hasLostStorage := known.Incarnation != 0 && known.Incarnation != own.Incarnation
	hasMoved := known.Address != own.Address
	leader := raft.NewClient(v.system, v.peer(group, group.Id))
	defer leader.Close()
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	switch {
	case hasLostStorage && hasMoved:
		return true // two processes may have the same ID
	case hasLostStorage: // only one process listens at an address, so the earlier one has ended
		_ = leader.ReplaceMember(ctx, v.id, own.Address, own.Incarnation)
		return false
	case hasMoved:
		_ = leader.AddIncarnation(ctx, v.id, own.Address, own.Incarnation)
		return false
	case known.Voter || isLearner || voters >= votersMax:
		return true
	}
	_ = leader.Promote(ctx, v.id) // fails until this member has caught up
	return false
}

// sleep waits for a duration, or returns the context's error.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
