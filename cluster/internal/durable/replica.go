package durable

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
)

// compactionPause is the time between two checks for garbage in the scratch files.
const compactionPause = 500 * time.Millisecond

// A replica is this process's member of a partition, from its start to its end.
type replica struct {
	service   *Service
	partition int
	// table is nil until the member has created its state machine.
	table atomic.Pointer[store.Table]
	// unreadable receives the error if the table cannot read its scratch files.
	unreadable chan error
}

// Open opens this process's member of a partition. The member runs the partition's grains whenever
// it is the Raft leader.
func (s *Service) Open(
	partition int, group string, o raftactor.Options,
) (*raftactor.Member, error) {
	r := &replica{service: s, partition: partition, unreadable: make(chan error, 1)}
	persystem.SetManaged(s.system, group)
	m, err := raftactor.OpenMachine(s.system, group, o, r.newMachine)
	if err != nil {
		r.closeTable()
		return nil, err
	}
	go r.watch(m)
	_, err = m.WhileLeading(func(l *leadership) *actor.Props {
		return actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				r.lead(m.Client(), l)
				ctx.Stop(ctx.Self())
			}
		})
	})
	if errors.Is(err, raft.ErrStopped) { // the member has failed already, as its Done shows
		err = nil
	}
	return m, err
}

func (r *replica) newMachine() raft.Machine {
	s, t := r.service, store.NewTable()
	m := machine{Table: t, service: s, slot: &s.slots[r.partition]}
	if s.StatesOnDisk {
		m.setScratch = func(scratch hooks.Scratch) {
			s.scratch.Store(&scratch)
			t.UseScratch(scratch, s.Logger.With("partition", r.partition))
		}
	}
	context.AfterFunc(t.Intact(), func() {
		select {
		case r.unreadable <- context.Cause(t.Intact()):
		default:
		}
	})
	r.closeTable()
	r.table.Store(t)
	m.slot.table.Store(t)
	return m
}

func (r *replica) closeTable() {
	if t := r.table.Load(); t != nil {
		r.service.slots[r.partition].table.CompareAndSwap(t, nil)
		t.Close()
	}
}

// watch closes a member whose states cannot be read. Package copies then opens it again, and it
// loads its snapshot and its log.
func (r *replica) watch(m *raftactor.Member) {
	select {
	case <-m.Done():
	case err := <-r.unreadable:
		r.service.Logger.Error("a replica of durable grains reloads its states: check the disk",
			"partition", r.partition, "error", err)
		_ = m.Close(context.Background()) // package copies gets this error from its own Close
	}
	r.closeTable()
}

// lead runs one partitionLeader. After lead returns, the member starts a new one if it is still the
// Raft leader.
func (r *replica) lead(client *raft.Client, l *leadership) {
	t := r.table.Load()
	err := r.service.lead(r.partition, t, client, l)
	if t.Intact().Err() != nil {
		<-l.Context().Done()
	}
	if l.Context().Err() == nil && !errors.Is(err, raft.ErrFenced) {
		r.service.Logger.Warn("the durable grains of a partition start again",
			"partition", r.partition, "error", err)
	}
}

// compact compacts the scratch files of the tables, one table at a time, until ctx ends.
func (s *Service) compact(ctx context.Context) {
	for {
		select {
		case <-time.After(compactionPause):
			idle.FromContext(ctx).Hold()
		case <-ctx.Done():
			return
		}
		for k := range s.slots {
			if t := s.slots[k].table.Load(); t != nil {
				t.Compact(ctx)
			}
		}
	}
}

// ScratchBytes returns the size of the scratch files of this process.
func (s *Service) ScratchBytes() int64 {
	if scratch := s.scratch.Load(); scratch != nil {
		return (*scratch).Size()
	}
	return 0
}

// isVolumeShort reports whether the scratch files cannot take further data.
func (s *Service) isVolumeShort() bool {
	scratch := s.scratch.Load()
	return scratch != nil && (*scratch).IsShort()
}
