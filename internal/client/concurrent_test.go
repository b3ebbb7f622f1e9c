package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Goroutines and actors increment a counter while the leader is stopped and started again, time after time.
// Every acknowledged increment is counted, and none that was called not applied.
func TestAcknowledgedIncrementsAreCounted(t *testing.T) {
	const rounds, goroutines, actors = 3, 4, 4
	g := actortest.NewRealGroup(t, 3)
	g.Configure = func(c *config.Config) { c.SnapshotEntries, c.RetainEntries = 100, 20 }
	for id := node.ID(1); id <= 3; id++ {
		g.Stop(id)
		g.Spawn(id)
	}
	g.Leader()
	ctx := actortest.Within(t, actortest.HangTimeout)
	var acknowledged, unknown atomic.Int64
	var all sync.WaitGroup
	enough := make(chan struct{})

	client := clientOfGroup(g, 1, 2, 3)
	for range goroutines {
		all.Go(func() {
			for {
				select {
				case <-enough:
					return
				default:
				}
				switch _, err := client.Propose(ctx, []byte("x")); {
				case err == nil:
					acknowledged.Add(1)
				case errors.Is(err, raftpb.ErrUnknown):
					unknown.Add(1)
				default:
					t.Errorf("got %v", err)
					return
				}
			}
		})
	}
	members := clientOfGroup(g, 1, 2, 3).members
	for range actors {
		all.Add(1)
		p := &proposer{members: members, enough: enough, acknowledged: &acknowledged, unknown: &unknown, done: all.Done}
		g.System.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return p }))
	}

	for range rounds {
		leader := g.Leader()
		before := acknowledged.Load()
		g.WaitFor("some increments", func() bool { return acknowledged.Load() > before+50 })
		g.Stop(leader)
		before = acknowledged.Load()
		g.WaitFor("increments without the leader", func() bool {
			return acknowledged.Load() > before+50
		})
		g.Spawn(leader)
	}
	close(enough)
	all.Wait()

	for id := node.ID(1); id <= 3; id++ {
		got, err := clientOfGroup(g, id).Query(ctx, nil)
		if err != nil {
			t.Fatal(err)
		}
		least, most := acknowledged.Load(), acknowledged.Load()+unknown.Load()
		if n := int64(actortest.Number(got.Data)); n < least || n > most {
			t.Errorf("member %d counts %d, want %d to %d", id, n, least, most)
		}
	}
	t.Logf("%d acknowledged, %d unknown", acknowledged.Load(), unknown.Load())
}

// A proposer is an actor that keeps one increment under way, and follows the leader.
type proposer struct {
	members               []*actor.PID
	next                  int
	leader                *actor.PID
	enough                chan struct{}
	acknowledged, unknown *atomic.Int64
	done                  func()
}

func (p *proposer) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		p.propose(ctx)
	case *raftpb.Proposed:
		p.acknowledged.Add(1)
		p.propose(ctx)
	case *actor.DeadLetterResponse: // the actor was gone, or never got to it
		p.leader = nil
		p.propose(ctx)
	case *raftpb.Rejected:
		if m.Outcome == raftpb.Outcome_UNKNOWN {
			p.unknown.Add(1)
		}
		if p.leader = nil; m.Leader != 0 {
			p.leader = p.members[m.Leader-1]
		}
		p.propose(ctx)
	}
}

func (p *proposer) propose(ctx actor.Context) {
	select {
	case <-p.enough:
		ctx.Stop(ctx.Self())
		p.done()
		return
	default:
	}
	target := p.leader
	if target == nil {
		p.next++
		target = p.members[p.next%len(p.members)]
	}
	ctx.Request(target, &raftpb.Propose{Command: []byte("x")})
}

// A read that begins after a write was acknowledged sees that write, at any member, also when
// leaders change.
func TestReadsSeeWhatWasAcknowledgedBefore(t *testing.T) {
	g := actortest.NewRealGroup(t, 3)
	g.Leader()
	ctx := actortest.Within(t, actortest.HangTimeout)
	var acknowledged atomic.Uint64
	var all sync.WaitGroup
	enough := make(chan struct{})
	writer := clientOfGroup(g, 1, 2, 3)
	all.Go(func() {
		for {
			select {
			case <-enough:
				return
			default:
			}
			if result, err := writer.Propose(ctx, nil); err == nil {
				acknowledged.Store(actortest.Number(result.Data))
			} else if !errors.Is(err, raftpb.ErrUnknown) {
				t.Error(err)
				return
			}
		}
	})
	var reads atomic.Int64
	for id := node.ID(1); id <= 3; id++ {
		reader := clientOfGroup(g, id)
		all.Go(func() {
			for {
				select {
				case <-enough:
					return
				default:
				}
				floor := acknowledged.Load()
				attempt, cancel := context.WithTimeout(ctx, 2*time.Second)
				got, err := reader.Query(attempt, nil)
				cancel()
				if err != nil {
					continue // its member is stopped at the moment
				}
				reads.Add(1)
				if actortest.Number(got.Data) < floor {
					t.Errorf("a read saw %d, and %d was acknowledged before",
						actortest.Number(got.Data), floor)
					return
				}
			}
		})
	}
	for range 2 {
		leader := g.Leader()
		before := reads.Load()
		g.WaitFor("reads", func() bool { return reads.Load() > before+100 })
		g.Stop(leader)
		before = reads.Load()
		g.WaitFor("reads without the leader", func() bool { return reads.Load() > before+100 })
		g.Spawn(leader)
	}
	close(enough)
	all.Wait()
}

// Actors subscribe while commands are applied; what they get is complete, in order, on each member.
func TestSubscribersOfARealGroupMissNothing(t *testing.T) {
	g := actortest.NewRealGroup(t, 3)
	leader := g.Leader()
	c := clientOfGroup(g, leader)
	ctx := actortest.Within(t, actortest.HangTimeout)
	var streams []*actortest.CommandStream
	for k := range 300 {
		if _, err := c.Propose(ctx, []byte("x")); err != nil {
			t.Fatal(err)
		}
		if k%50 == 25 {
			in := actortest.NewInbox(g.System)
			g.System.Root.RequestWithCustomSender(g.PIDs[node.ID(1+k%3)],
				&raftpb.Subscribe{FromIndex: 1}, in.PID)
			streams = append(streams, actortest.NewStream(t, in))
		}
	}
	for _, s := range streams {
		g.WaitFor("all commands", func() bool { s.Take(); return len(s.Commands) == 300 })
	}
}
