package client

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestNoCommandPassesTheRejectedEndOfABurst(t *testing.T) {
	f := newBurstFixture(t, func(c *config.Config) { c.UncommittedBytesMax = 5 * 60 })
	f.propose(numbered(9)...)
	order := f.client.commands.bursts.open.first.Order.Plus(9)
	f.Held[f.client.worker.self.Id] = true // it repeats nothing
	f.Settle()
	if f.probe.PartlyAccepted.Load() != 1 {
		t.Fatal("the leader has not accepted a part of the burst")
	}
	next := f.Ask(f.leader, &raftpb.Propose{
		Command: []byte("next"), Stream: order.Stream, Number: order.Number, After: order.After,
	})
	f.Settle()
	f.Rejected(next, raftpb.Code_OUT_OF_ORDER, raftpb.Outcome_NOT_APPLIED)
}

func TestAMemberEndsOnlyTheCommandsOfABurstWhoseTimeIsOver(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.Hold(f.leader, "/")
	f.propose("short", "long")
	b := f.client.commands.bursts.open
	b.shared.Commands[0].Timeout = 2 * actortest.Step
	f.Held[f.client.worker.self.Id] = true
	f.Pass(5)
	if len(b.parts) != 2 || !b.parts[0].first.Answered.Load() || b.parts[1].first.Answered.Load() {
		t.Errorf("got the parts %+v, want a reply only to the first one", b.parts)
	}
}

func TestTheOutcomeOfACanceledCommandOfABurstIsUnknown(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.Hold(f.leader, "/")
	ctx, cancel := context.WithCancel(t.Context())
	p := f.Proposes(ctx, f.client, "appended")
	f.Settle()
	if cancel(); !errors.Is(f.End(p).Err, raftpb.ErrUnknown) {
		t.Errorf("got %v, want an unknown outcome", p.Err)
	}
}

func TestABurstWithoutAReplyIsRepeatedAndAppliedOnce(t *testing.T) {
	f := newBurstFixture(t, nil)
	all := f.propose("a", "b")
	b := f.client.commands.bursts.open
	f.Run()
	b.first.Answered.Store(true) // the applier drops it
	f.Hold(f.leader, "/")
	f.Pass(int(time.Second/actortest.Step) + 15)
	if b.parts == nil {
		t.Fatal("the burst is not dissolved before its replies are overdue")
	}
	clear(f.Held)
	f.expectApplied(all, "a", "b")
}

func TestTheCallbacksOfABurstWaitForThoseOfEarlierCommands(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.client.burstFrom = 100
	all := f.propose("earlier")
	f.Run()
	lost := &f.client.commands.oldest.first
	lost.Answered.Store(true) // the applier does not reply
	f.client.burstFrom = 0
	f.client.isBusy.Store(true)
	all = append(all, f.propose("later")...)
	if f.Pass(2); all[1].Ended > 0 || f.probe.Formed.Load() != 1 {
		t.Errorf("got %+v of %d bursts, want no callback yet", all[1], f.probe.Formed.Load())
	}
	lost.Answered.Store(false)
	f.expectApplied(all, "earlier", "later")
}

func TestASplitLeavesOutTheCanceledCommandsOfABurst(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.Hold(f.leader, "")
	ctx, cancel := context.WithCancel(t.Context())
	f.propose("a")
	canceled, b := f.Proposes(ctx, f.client, "canceled"), f.client.commands.bursts.open
	for cancel(); canceled.Ended == 0; f.Run() {
		f.Clock.Advance(clientTick)
	}
	if parts := b.first.Split(); len(parts) != 1 {
		t.Errorf("got %d parts, want 1", len(parts))
	}
}

func TestAStrandedBurstIsRepeatedAtOnce(t *testing.T) {
	f := newBurstFixture(t, nil)
	all := f.propose("a", "b")
	b := f.client.commands.bursts.open
	f.Run()
	b.first.ReportStranded()
	f.Run()
	if len(b.parts) != 2 || b.parts[0].attempt.late == nil || b.parts[1].attempt.late == nil {
		t.Errorf("got the parts %+v, want both abandoned", b.parts)
	}
	f.expectApplied(all, "a", "b")
}

func TestABurstGetsOnlyTheDiskSpaceThatIsLeft(t *testing.T) {
	f := newBurstFixture(t, nil)
	for _, id := range f.Others(f.leader) {
		f.Network.Arrive(&node.PeerEnvelope{
			Group: "g", From: id, To: f.leader, Room: &node.DiskRoom{FreeBytes: 1000},
		})
	}
	before := f.Status(f.leader).LastIndex
	f.propose(numbered(100)...)
	f.Run()
	if count := f.Status(f.leader).LastIndex - before; count == 0 || count == 100 {
		t.Errorf("%d of 100 commands are appended, want those that fit", count)
	}
}

// A burstTransport has links that carry bursts.
type burstTransport struct{ node.Transport }

type burstLink struct{ node.Link }

func (burstLink) CarriesBursts() bool { return true }

func (w burstTransport) Register(group string, id node.ID, r node.Receiver) (node.Link, error) {
	link, err := w.Transport.Register(group, id, r)
	return burstLink{link}, err
}

// newFollowerFixture returns a fixture whose client is at member 2, and whose leader is member 1.
// Member 3 takes no bursts.
func newFollowerFixture(t *testing.T) *burstFixture {
	f := &burstFixture{Fixture: actortest.NewScattered(t, 1, 2, 3)}
	f.probe = &persystem.BurstProbe{From: 1}
	persystem.EdgesOf(f.Home(2)).Bursts = f.probe
	f.Configure = func(c *config.Config) {
		if c.ID != 3 {
			c.Transport = burstTransport{c.Transport}
		}
	}
	f.SpawnFounders()
	f.Elect()
	f.lead(1)
	f.client = newClient(f.Home(2), Config{
		Members: []*actor.PID{f.PIDs[2]}, Timer: f.Clock, Scheduler: f.Scheduler, Seed: f.Seed,
	})
	t.Cleanup(f.client.Close)
	f.End(f.propose("opens")[0])
	return f
}

func (f *burstFixture) lead(id node.ID) {
	f.Ask(id, &raftpb.TransferLeadership{Target: uint64(id)})
	f.Until("the transfer", func() bool { return f.Leader() == id })
	f.leader = f.Elect()
}

func TestTheAnnouncementOfBurstsHoldsForOneTerm(t *testing.T) {
	f := newFollowerFixture(t)
	f.End(f.propose("a")[0])
	f.lead(3)
	f.End(f.propose("b")[0])
	if formed, forwarded := f.probe.Formed.Load(), f.probe.Forwarded.Load(); formed != 2 ||
		forwarded != 1 {
		t.Errorf("%d of %d bursts were forwarded, want 1 of 2", forwarded, formed)
	}
}
