package raft

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/internal/sampletest"
	"example.com/raftactor/node"
)

// The answer may wait for the worker when the attempt counts as overdue.
func TestAnAttemptThatWasAnsweredIsNotGivenUp(t *testing.T) {
	f := newFixture(t)
	var open *request.Request
	s := f.newStub(1, func(c *request.Request) *request.Reply {
		if c.Kind == request.OpenSession {
			return &request.Reply{Index: 1}
		}
		open = c
		return nil
	})
	client := f.client(ClientConfig{}, 1)
	defer client.Close()
	got := f.proposes(context.Background(), client, "x")
	f.settle()
	f.held[client.worker.self.Id] = true
	f.clock.Advance(2 * patienceMin)
	open.Answer(f.system, *applied)
	clear(f.held)
	if f.end(got); got.err != nil || got.result.Index != applied.Index {
		t.Errorf("got %+v, %v, want the answer", got.result, got.err)
	}
	if n := s.count(request.Propose); n != 1 {
		t.Errorf("%d attempts were made, want 1", n)
	}
}

// A transport may deliver the leader's reply to a forwarded request more than once.
func TestAReplyThatArrivesTwiceIsDeliveredOnce(t *testing.T) {
	f, leader := newGroup(t)
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		twice := *e
		twice.Forwards = nil
		for _, origin := range e.Forwards {
			request, err := origin.AppendRequest(nil)
			if err != nil {
				t.Fatal(err)
			}
			there, err := peerReceiver{}.NewForward(request, func(reply []byte) {
				for range 2 {
					if err := origin.Answer(reply); err != nil {
						t.Error(err)
					}
				}
			})
			if err != nil {
				t.Fatal(err)
			}
			twice.Forwards = append(twice.Forwards, there)
		}
		return []*node.PeerEnvelope{&twice}
	}
	in := f.propose(f.others(leader)[0], "x")
	f.pass(3)
	only[*Proposed](f, in)
}

// The same for a client's request to a member in another actor system, also if both replies arrive at the same time.
func TestAClientTakesAReplyOnce(t *testing.T) {
	f := newFixture(t)
	client := f.client(ClientConfig{}, 1)
	defer client.Close()
	for range sampletest.Rounds(t, 50_000) {
		var answers answerCount
		sender := client.remoteRequests.add(&request.Request{Kind: request.OpenSession, Responder: &answers}, actor.NewPID("elsewhere:1", Name("g", 1)))
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() { client.remoteRequests.SendUserMessage(sender, &SessionOpened{}) })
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
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	f.spawnFounders()
	f.elect()
	id := f.openSession(1)
	suppressed := func() int {
		taken := done[*SnapshotTaken](f, 1, &TakeSnapshot{})
		f.pass(2)
		state, err := f.store(1).storage.OpenSnapshot(f.store(1).storage.Log().Snapshot())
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
		done[*Proposed](f, 1, inSession(id, 1, 1, "x"))
	}
	if got := suppressed(); got != 2 {
		t.Errorf("the first snapshot lists %d suppressed commands, want 2", got)
	}
	f.apply(1, "y")
	if got := suppressed(); got != 0 {
		t.Errorf("the log begins after them, and the snapshot still lists %d suppressed commands", got)
	}
}

// A transport vouches for the sender of an envelope, and not for the headers in it.
func TestAMessageOfAnotherSenderThanItsEnvelopeIsIgnored(t *testing.T) {
	f, leader := newGroup(t)
	near, far := f.others(leader)[0], f.others(leader)[1]
	f.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.From == leader && e.To == near {
			forged := *e
			forged.From = far
			e = &forged
		}
		return []*node.PeerEnvelope{e}
	}
	f.pass(int(2 * time.Second / step))
	if s := f.status(near); s.Leader == uint64(leader) {
		t.Errorf("member %d follows %d, from which it has got nothing but by %d", near, leader, far)
	}
}
