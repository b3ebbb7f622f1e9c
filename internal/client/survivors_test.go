package client

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// The answer may wait for the worker when the attempt counts as overdue.
func TestAnAttemptThatWasAnsweredIsNotGivenUp(t *testing.T) {
	f := actortest.NewFixture(t)
	var open *request.Request
	s := f.NewStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		open = c
		return nil
	})
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	got := f.Proposes(context.Background(), client, "x")
	f.Settle()
	f.Held[client.worker.self.Id] = true
	f.Clock.Advance(2 * retryTimeoutMin)
	open.Answer(f.System, *actortest.Applied)
	clear(f.Held)
	if f.End(got); got.Err != nil || got.Result.Index != actortest.Applied.Index {
		t.Errorf("got %+v, %v, want the answer", got.Result, got.Err)
	}
	if n := s.Count(request.Propose); n != 1 {
		t.Errorf("%d attempts were made, want 1", n)
	}
}

// The same for a client's request to a member in another actor system, also if both replies arrive
// at the same time.
func TestAClientTakesAReplyOnce(t *testing.T) {
	f := actortest.NewFixture(t)
	client := clientOf(f, Config{}, 1)
	defer client.Close()
	for range sampletest.Rounds(t, 50_000) {
		var answers answerCount
		sender := client.remoteRequests.add(remoteRequest{
			Request: &request.Request{Kind: request.OpenSession, Responder: &answers},
			member:  actor.NewPID("elsewhere:1", actorname.MemberName("g", 1)),
		})
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() {
				client.remoteRequests.SendUserMessage(sender, &raftpb.SessionOpened{})
			})
		}
		both.Wait()
		if n := answers.Load(); n != 1 {
			t.Fatalf("the call got %d answers, want 1", n)
		}
	}
}

type answerCount struct{ atomic.Int32 }

func (n *answerCount) OnReply(*request.Request, request.Reply) { n.Add(1) }

// The list of suppressed commands is part of every snapshot, and must not grow for ever.
func TestSuppressedDuplicatesAreForgottenWithTheirEntries(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	f.SpawnFounders()
	f.Elect()
	id := f.OpenSession(1)
	suppressed := func() int {
		taken := actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
		f.Pass(2)
		state, err := f.Store(1).Storage.OpenSnapshot(f.Store(1).Storage.Log().Snapshot())
		if err != nil {
			t.Fatalf("the snapshot at %d: %v", taken.Index, err)
		}
		defer state.Close()
		table, _, err := session.ReadHeader(state, state.Size())
		if err != nil {
			t.Fatal(err)
		}
		return table.Suppressed.Len()
	}
	for range 3 {
		actortest.Done[*raftpb.Proposed](f, 1, actortest.InSession(id, 1, 1, "x"))
	}
	if got := suppressed(); got != 2 {
		t.Errorf("the first snapshot lists %d suppressed commands, want 2", got)
	}
	f.Apply(1, "y")
	if got := suppressed(); got != 0 {
		t.Errorf("the log begins after them, and the snapshot still lists %d suppressed commands", got)
	}
}

// A transport vouches for the sender of an envelope, and not for the headers in it.
func TestAMessageOfAnotherSenderThanItsEnvelopeIsIgnored(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	near, far := f.Others(leader)[0], f.Others(leader)[1]
	f.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.From == leader && e.To == near {
			forged := *e
			forged.From = far
			e = &forged
		}
		return []*node.PeerEnvelope{e}
	}
	f.Pass(int(2 * time.Second / actortest.Step))
	if s := f.Status(near); s.Leader == uint64(leader) {
		t.Errorf("member %d follows %d, from which it has got nothing but by %d", near, leader, far)
	}
}
