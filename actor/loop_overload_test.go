package raft

import (
	"math"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A bottleneck is what a group cannot do more of than perTick commands in a tick.
type bottleneck struct {
	configure func(*config.Config)
	// begin puts the bottleneck in place, and pass lets what comes through that passes in a part of a tick.
	begin func(l *load)
	pass  func(l *load)
}

const (
	perTick = 50
	// A command stands for so many bytes in a node's limits: itself, its frame and an overhead.
	loadCommand      = 31
	loadCommandBytes = loadCommand + 1 + 32
	// clientTick is the time between two turns of the clients.
	clientTick = 10 * time.Millisecond
	// partsOfTick is how often clients get a turn in a tick.
	partsOfTick = int(actortest.Step / clientTick)
)

var bottlenecks = map[string]bottleneck{
	"machine": {
		configure: func(c *config.Config) { c.UnappliedBytesMax = 4 * perTick * loadCommandBytes },
		begin: func(l *load) {
			for id := range l.members {
				l.f.Held[actorname.MemberName("g", id)+"/applier"] = true
			}
		},
		pass: passMachine,
	},
	"disk": {
		configure: func(c *config.Config) {
			c.UncommittedBytesMax = 2 * perTick * loadCommandBytes
		},
		begin: func(l *load) {
			for id := range l.members {
				l.f.Store(id).Slow = true
			}
		},
		pass: func(l *load) {
			if l.part%partsOfTick != 0 {
				return
			}
			for _, id := range l.f.Others(0) {
				l.f.Store(id).Complete(math.MaxInt)
			}
		},
	},
	"network": {
		configure: func(c *config.Config) {
			c.UncommittedBytesMax = 4 * perTick * loadCommandBytes
		},
		begin: func(l *load) {
			l.f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
				l.onTheWay = append(l.onTheWay, delayed{e, l.part + 2*partsOfTick})
				return nil
			}
		},
		pass: func(l *load) {
			delay := l.f.Network.Fault
			l.f.Network.Fault = nil
			for len(l.onTheWay) > 0 && l.onTheWay[0].due <= l.part {
				l.f.Network.Arrive(l.onTheWay[0].envelope)
				l.onTheWay = l.onTheWay[1:]
			}
			l.f.Network.Fault = delay
		},
	},
}

// passMachine lets each machine apply its part. What it has applied too much, since it was given it at once, it applies
// less later.
func passMachine(l *load) {
	for _, id := range l.f.Others(0) {
		name := actorname.MemberName("g", id) + "/applier"
		l.credit[id] = min(l.credit[id], 0) + perTick/partsOfTick
		for l.credit[id] > 0 {
			before := l.applied(id)
			if !stepOf(l.f, name) {
				break
			}
			l.credit[id] -= l.applied(id) - before
		}
	}
}

// stepOf runs a turn of an actor, and reports whether it had one.
func stepOf(f *actortest.Fixture, name string) bool {
	for k, pid := range f.Scheduler.Runnable() {
		if pid.Id == name {
			f.Scheduler.Step(k)
			return true
		}
	}
	return false
}

type delayed struct {
	envelope *node.PeerEnvelope
	due      int
}

// A load is a group with a bottleneck, and its clients.
type load struct {
	f       *actortest.Fixture
	neck    bottleneck
	leader  node.ID
	term    uint64
	members map[node.ID]*raftActor
	// part counts the parts of ticks.
	part     int
	credit   map[node.ID]int
	onTheWay []delayed

	// asked are the proposals that are not answered, by their tags: when they were made.
	asked map[uint64]int
	tags  uint64
	pid   *actor.PID
	// refused counts refusals, and slowest is the longest that another answer took, in parts.
	refused, slowest int
}

func newLoad(t *testing.T, neck bottleneck) *load {
	t.Helper()
	l := &load{neck: neck, credit: map[node.ID]int{}, asked: map[uint64]int{}}
	l.f, l.leader, l.members = spawnMembers(t, neck.configure, 1, 2, 3)
	l.f.Scheduler.Trace = nil
	l.term = l.f.Status(l.leader).Term
	l.pid, _ = l.f.System.ProcessRegistry.Add(l, "load")
	neck.begin(l)
	return l
}

// propose proposes, once, whatever comes of it.
func (l *load) propose() {
	l.tags++
	l.asked[l.tags] = l.part
	l.f.System.Root.RequestWithCustomSender(l.f.PIDs[l.leader],
		&raftpb.Propose{Command: make([]byte, loadCommand), Tag: l.tags}, l.pid)
}

// SendUserMessage takes an answer.
func (l *load) SendUserMessage(_ *actor.PID, message any) {
	answered := func(tag uint64) int {
		at, there := l.asked[tag]
		if !there {
			l.f.Errorf("tag %d is answered, and is not under way", tag)
		}
		delete(l.asked, tag)
		return l.part - at
	}
	switch m := message.(type) {
	case *raftpb.Proposed:
		l.slowest = max(l.slowest, answered(m.Tag))
	case *raftpb.Rejected:
		answered(m.Tag)
		l.refused++
		if m.Code != raftpb.Code_OVERLOADED || m.Outcome != raftpb.Outcome_NOT_APPLIED ||
			m.RetryAfterMs <= 0 || m.Detail == "" {
			l.f.Errorf("got %v", m)
		}
	default:
		l.f.Errorf("got %T", m)
	}
}

func (*load) SendSystemMessage(*actor.PID, any) {}
func (*load) Stop(*actor.PID)                   {}

func (l *load) applied(id node.ID) int { return len(l.f.Machines[id].Entries) }

// pass lets ticks pass, in parts, in each of which some proposals are made.
func (l *load) pass(ticks int, ask func()) {
	l.f.Helper()
	for range ticks * partsOfTick {
		l.part++
		l.f.Clock.Advance(clientTick)
		ask()
		l.f.Settle()
		l.neck.pass(l)
		l.f.Settle()
		l.checkBounds()
	}
}

// checkBounds wants everything that waits to be within its limit, at this moment.
func (l *load) checkBounds() {
	l.f.Helper()
	for id, r := range l.members {
		q, cfg := r.health.Status().Queues, &r.Config
		pending, pendingBytes := r.requests.Pending()
		for name, bound := range map[string]struct{ got, max int }{
			"requests":          {int(q.Requests), cfg.RequestsMax},
			"request bytes":     {int(q.RequestBytes), cfg.RequestBytesMax},
			"peer bytes":        {int(q.PeerBytes), cfg.PeerBytesMax},
			"uncommitted bytes": {int(q.UncommittedBytes), cfg.UncommittedBytesMax},
			"unapplied bytes": {
				int(q.UnappliedBytes), cfg.UnappliedBytesMax + min(cfg.UnappliedBytesMax/64, 1<<20) + cfg.UncommittedBytesMax,
			},
			"pending":       {int(pending), cfg.PendingMax},
			"pending bytes": {int(pendingBytes), cfg.PendingBytesMax},
			"open calls":    {private(r.requests, "admitted", "open").Len(), 2*compactMin + 2*(2*cfg.PendingMax+adminMax)},
			"syncs":         {private(r.syncs, "inflight").Len(), syncsMax},
			"held messages": {private(r.syncs, "messages").Len(), 4 * syncsMax},
			"control":       {r.Mailbox.Stats().Control.Waiting, 2*syncsMax + 100},
		} {
			if bound.got > bound.max || bound.got < 0 {
				l.f.Fatalf("member %d, part %d: %s are %d, want at most %d", id, l.part, name, bound.got, bound.max)
			}
		}
	}
}

// drain waits until no request is pending.
func (l *load) drain() (ticks int) {
	l.f.Helper()
	for ; len(l.asked) > 0; ticks++ {
		if ticks > 1000 {
			l.f.Fatalf("%d proposals are not answered", len(l.asked))
		}
		l.pass(1, func() {})
	}
	return ticks
}

// single is how many parts of a tick one proposal takes when there is nothing else to do.
func (l *load) single() int {
	l.f.Helper()
	l.slowest = 0
	l.propose()
	l.drain()
	return l.slowest
}

// pour proposes so often in each tick, for a number of them, and returns how many commands were applied in a tick.
func (l *load) pour(ticks, times int) float64 {
	l.f.Helper()
	before := l.applied(l.leader)
	l.pass(ticks, func() {
		for range times * perTick / partsOfTick {
			l.propose()
		}
	})
	return float64(l.applied(l.leader)-before) / float64(ticks)
}

// isAsBefore wants a group that is not overloaded any more to be as it was.
func (l *load) isAsBefore(single int) {
	l.f.Helper()
	if again := l.single(); again > single+partsOfTick {
		l.f.Errorf("a proposal takes %d parts of a tick after the load, and took %d before", again, single)
	}
	for id, r := range l.members {
		l.pass(1, func() {})
		if pending, bytes := r.requests.Pending(); pending != 0 || bytes != 0 {
			l.f.Errorf("member %d: %d requests of %d bytes are pending", id, pending, bytes)
		}
	}
	s := l.f.Status(l.leader)
	if s.Role != raftpb.Status_LEADER || s.Term != l.term {
		l.f.Errorf("the leader of term %d is %v in term %d", l.term, s.Role, s.Term)
	}
}

// A group that is asked for ten times what it can do does as much as at its best, turns the rest down with a hint, and
// keeps its leader. Nothing that waits grows beyond its limit, and who is taken is answered in time.
func TestTenTimesTheLoadIsTurnedDownAndTheRestIsDone(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, neck := range bottlenecks {
		t.Run(name, func(t *testing.T) {
			l := newLoad(t, neck)
			single := l.single()
			best := 0.0
			for _, times := range []int{1, 2} {
				l.pour(20, times)
				best = max(best, l.pour(100, times))
				l.drain()
			}
			if best < perTick/2 {
				t.Fatalf("%.1f commands are applied in a tick at best", best)
			}
			l.refused, l.slowest = 0, 0
			l.pour(50, 10)
			got := l.pour(100, 10)
			l.drain()
			t.Logf("%.1f commands in a tick at best, %.1f of tenfold, the slowest after %d ms", best, got, 10*l.slowest)
			if got < 0.8*best {
				t.Errorf("%.1f commands are applied in a tick when ten times as many are asked for, and %.1f at best", got, best)
			}
			if want := int(150 * (10*perTick - 2*best)); l.refused < want {
				t.Errorf("%d are turned down, want %d at least", l.refused, want)
			}
			// A half of the time that a request may wait, and what cannot be known when it is taken.
			if limit := int((5*time.Second)/clientTick) * 3 / 4; l.slowest > limit {
				t.Errorf("who was taken has waited for %d ms", 10*l.slowest)
			}
			l.isAsBefore(single)
			l.f.Agree(l.f.Others(0)...)
		})
	}
}
