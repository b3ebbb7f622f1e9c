package scenariotest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

// An operation is a call of an operator, beside the faults and the workload.
type operation struct {
	*scenario
	episode *episode
	// at is the caller's replica, and other another program with a member.
	at    *replica
	other *program
	// pause is a random time.
	pause time.Duration
	// shrink is nil unless the operation is one.
	shrink *shrink
}

var operations = map[string]func(operation, context.Context) error{
	"remove":   operation.remove,
	"rejoin":   operation.rejoin,
	"delete":   operation.delete,
	"drain":    operation.drain,
	"back up":  operation.backUp,
	"snapshot": operation.snapshot,
	"transfer": operation.transfer,
}

// startOperation starts a random one. Its context may end at any moment.
func (s *scenario) startOperation() {
	e, name, g := s.episode, pick(s, slices.Sorted(maps.Keys(operations))), pick(s, s.groups)
	caller := pick(s, s.all)
	if name == "rejoin" || name == "drain" {
		caller = pick(s, s.members)
	}
	o := operation{
		scenario: s, episode: e, at: caller.replicaOf(g),
		other: pick(s, without(s.members, caller)),
		pause: s.between(time.Millisecond, 2*time.Second),
	}
	short := s.between(100*time.Microsecond, 3*time.Second)
	timeout := pick(s, []time.Duration{short, recoveryTime})
	targets := map[string]*program{"remove": o.other, "rejoin": caller, "delete": nil}
	target, isShrink := targets[name]
	// A program answers for its tombstones only while it has a group, so the first one stays.
	if o.at == nil || isShrink && e.shrinks[g] != nil || name == "delete" && g == s.groups[0] {
		return
	}
	if isShrink {
		e.shrinks[g] = &shrink{target: target, faultCount: e.faultCount.Load()}
		o.shrink = e.shrinks[g]
		g.isDoomed.Store(target == nil)
		if target != nil {
			g.custody.endanger(target)
		}
	}
	call := fmt.Sprintf("%s, %v, other: %v", name, o.at, o.other)
	s.logf("operation: %s, within %v", call, timeout)
	e.callers.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		s.logf("  end of %s: %v", call, operations[name](o, ctx))
	})
}

// isCalm reports whether the episode has had no fault so far.
func (o operation) isCalm() bool { return o.episode.faultCount.Load() == 0 }

// call makes a call of the product, which must end with its context.
func (o operation) call(ctx context.Context, name string, f func(context.Context) error) error {
	start := time.Now()
	err := f(ctx)
	o.at.program.checkReturn(ctx, fmt.Sprintf("%s of %v", name, o.at), start)
	return err
}

func (o operation) remove(ctx context.Context) error {
	err := o.call(ctx, "Remove", func(ctx context.Context) error {
		return o.at.Remove(ctx, o.other.id)
	})
	if err != nil {
		o.shrink.isRejected.Store(errors.Is(err, raft.ErrNotApplied))
		return err
	}
	if leader, _ := o.leaderOf(o.at.group); o.isCalm() && leader != nil && leader != o.other {
		if r := leader.replicaOf(o.at.group); r != nil && r.lists(o.other) {
			o.report("truth: Remove has succeeded, and %v still has %v", r, o.other)
		}
	}
	sleep(o.episode.lasting, answerTime)
	r := o.other.replicaOf(o.at.group)
	if o.episode.lasting.Err() == nil && o.isCalm() && r.isReady() {
		o.report("truth: %v is ready %v after its removal", r, answerTime)
	}
	return nil
}

// lists reports whether the status has a program's member.
func (r *replica) lists(p *program) bool {
	isOfProgram := func(m *raft.MemberInfo) bool { return m.Id == p.id }
	return slices.ContainsFunc(r.status().GetMembers(), isOfProgram)
}

// rejoin has a member leave, and join again.
func (o operation) rejoin(ctx context.Context) error {
	if err := o.call(ctx, "Leave", o.at.Leave); err != nil {
		return err
	}
	p, g := o.at.program, o.at.group
	o.at.close()
	time.Sleep(o.pause)
	o.logf("  %v joins", o.at)
	events := o.at.run.system.EventStream
	defer events.Unsubscribe(events.Subscribe(func(event any) {
		if removed, ok := event.(*raft.Removed); ok && removed.Group == g.name {
			o.report("truth: %v joins, and reports a removal", o.at)
		}
	}))
	p.open(g)
	o.shrink.isUndone.Store(true)
	time.Sleep(answerTime)
	return nil
}

func (o operation) delete(ctx context.Context) error {
	r := o.at
	err := o.call(ctx, "Delete", r.Delete)
	switch {
	case err == nil:
		r.group.isDeleted.Store(true)
		if r.program.id != 0 && r.program.running() == r.run && r.Err() == nil {
			o.report("truth: Delete of %v has succeeded, and the member has the "+
				"error %v", r, r.Err())
		}
	case errors.Is(err, raft.ErrNotApplied): // the repair requires all members then
		r.group.isDoomed.Store(false)
	}
	return err
}

func (o operation) drain(ctx context.Context) error {
	mustGo := func(leader *program) bool { return leader == o.at.program }
	return o.depose(ctx, "Drain", o.groups, mustGo, func(ctx context.Context) error {
		return raftactor.Drain(ctx, o.at.run.system)
	})
}

func (o operation) transfer(ctx context.Context) error {
	groups, mustGo := []*group{o.at.group}, func(leader *program) bool { return leader != o.other }
	return o.depose(ctx, "TransferLeadership", groups, mustGo, func(ctx context.Context) error {
		return o.at.TransferLeadership(ctx, o.other.id)
	})
}

// depose makes a call after whose success no leader that must go is still in its old term.
func (o operation) depose(
	ctx context.Context, name string, groups []*group, mustGo func(leader *program) bool,
	f func(context.Context) error,
) error {
	leaders, terms := map[*group]*program{}, map[*group]uint64{}
	for _, g := range groups {
		leaders[g], terms[g] = o.leaderOf(g)
	}
	if err := o.call(ctx, name, f); err != nil || o.at.program.running() != o.at.run {
		return err
	}
	for _, g := range groups {
		leader, term := o.leaderOf(g)
		if leader != nil && leader == leaders[g] && term == terms[g] && mustGo(leader) {
			o.report("truth: %s of %v has succeeded, and %v still leads %v", name, o.at,
				leader, g)
		}
	}
	return nil
}

func (o operation) snapshot(ctx context.Context) error {
	return o.call(ctx, "Snapshot", o.at.Snapshot)
}

// backUp requires that a backup has the commands that were acknowledged before it.
func (o operation) backUp(ctx context.Context) error {
	g, data := o.at.group, new(bytes.Buffer)
	want := g.ledger.at(g.length()).Index
	err := o.call(ctx, "Backup", func(ctx context.Context) error { return o.at.Backup(ctx, data) })
	if err != nil {
		return err
	}
	name := filepath.Join(o.t.TempDir(), "backup")
	if err := os.WriteFile(name, data.Bytes(), 0o600); err != nil {
		return err
	}
	backup, err := persist.OpenBackup(name)
	if err != nil {
		o.report("truth: Backup of %v has succeeded: %v", o.at, err)
		return err
	}
	if got := uint64(backup.Meta.Index); got < want {
		o.report("safety: the backup of %v ends at the index %d, want %d", o.at, got, want)
	}
	return backup.Close()
}
