package raftactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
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

// splitAddresses returns the addresses in a list with commas.
func splitAddresses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// membersAt returns any member of a group at each address.
func membersAt(group string, addresses ...string) (members []*actor.PID) {
	for _, address := range addresses {
		members = append(members, actor.NewPID(address, raft.Name(group, 0)))
	}
	return members
}

// firstStatus returns the status of the first member that knows a leader, or otherwise of any that
// replies.
func firstStatus(
	ctx context.Context, c *raft.Client, members []*actor.PID,
) (found *raft.Status, err error) {
	for i, member := range members {
		limited, cancel := context.WithTimeout(ctx, statusTimeout)
		if i == len(members)-1 && found == nil {
			limited = ctx
		}
		status, failure := c.Status(limited, member)
		cancel()
		if status.GetLeader() != 0 {
			return status, nil
		}
		found, err = cmp.Or(found, status), errors.Join(err, failure)
	}
	if found != nil {
		return found, nil
	}
	return nil, err
}

// join adds this member to its group, and returns its ID. A member with a directory keeps its ID.
func (v *Value[S, C, R]) join(o Options) (raft.ID, error) {
	// A crash may leave the file empty. Then the group knows the ID by the address.
	if text, _ := os.ReadFile(v.idFile); len(text) > 0 {
		number, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s contains %q, want the number of this member", v.idFile, text)
		}
		if o.ID == 0 || o.ID == number {
			return raft.ID(number), nil
		}
	}
	store, isDurable := v.host.Store.(*persist.Store)
	hasData := isDurable &&
		slices.Contains(store.Members(), persist.MemberName{Group: v.name, ID: raft.ID(o.ID)})
	ctx, cancel := context.WithTimeout(context.Background(), joinTimeout)
	defer cancel()
	client := raft.NewClient(v.system, v.contacts...)
	defer client.Close()
	id := raft.ID(o.ID)
	group, err := firstStatus(ctx, client, v.contacts)
	if errors.Is(err, raft.ErrStopped) && sleep(ctx, settlePauseMax) == nil {
		group, err = firstStatus(ctx, client, v.contacts) // its member may have been starting
	}
	switch {
	case err != nil && hasData: // a founder that now starts with Join, before the others
		return id, nil
	case err != nil:
		return 0, fmt.Errorf("joining at %s, which must be a running member: %w", o.Join, err)
	}
	running := v.newClient(membersAt(v.name, group.Address)...)
	defer running.Close()
	if id, err = addSelf(ctx, running, group, o, hasData); err != nil {
		return 0, fmt.Errorf("joining at %s: %w", o.Join, err)
	}
	if v.idFile != "" {
		err = os.WriteFile(v.idFile, fmt.Appendln(nil, uint64(id)), 0o600)
	}
	return id, err
}

// addSelf returns the ID of this member in a group, and adds the member if necessary.
func addSelf(
	ctx context.Context, client *raft.Client, group *raft.Status, o Options, hasData bool,
) (raft.ID, error) {
	if group.GroupVersion > o.Version {
		return 0, fmt.Errorf("this program has version %d, and the group has reached version %d: "+
			"upgrade the program", o.Version, group.GroupVersion)
	}
	address := o.address(nil)
	newest := raft.ID(group.LastIndex) // so that no removed member had the next ID
	for _, m := range group.Members {
		switch {
		case m.Id == o.ID && m.Address != address && !hasData:
			return 0, fmt.Errorf("ID %d belongs to the member at %s: set no ID, or remove that "+
				"member first", m.Id, m.Address)
		case m.Id == o.ID, o.ID == 0 && m.Address == address:
			return raft.ID(m.Id), nil
		}
		newest = max(newest, raft.ID(m.Id))
	}
	if o.ID != 0 {
		return o.id(), client.AddMember(ctx, o.id(), address)
	}
	for id := newest + 1; ; id++ { // other new members may just have taken IDs
		err := client.AddMember(ctx, id, address)
		if !errors.Is(err, raft.ErrFailedPrecondition) || id == newest+joinersMax {
			return id, err
		}
	}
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
	ctx, cancel := context.WithTimeout(ctx, settlePauseMax) // the leader may have changed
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
	_ = leader.PromoteUpTo(ctx, v.id, votersMax) // fails until this member has caught up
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
