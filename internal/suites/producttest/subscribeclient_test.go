package producttest

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func (p *probe) subscribeThrough(c *raft.Client, m *raft.Subscribe) (stop func()) {
	p.do(func(ctx actor.Context) { stop = c.Subscribe(ctx, m) })
	return stop
}

func (p *probe) expectPlainSilence(t *testing.T) {
	t.Helper()
	time.Sleep(2 * time.Second)
	if len(p.got) > 0 {
		t.Fatalf("got %v, want no message", <-p.got)
	}
}

func (p *probe) expectPlainEnd(
	t *testing.T, reason raft.SubscriptionEnded_Reason, detail string,
) (resume uint64) {
	t.Helper()
	m := nextOf[*raft.SubscriptionEnded](t, p.got)
	if m.Reason != reason || !strings.Contains(m.Detail, detail) {
		t.Errorf("got %v, want %v with %q", m, reason, detail)
	}
	p.expectPlainSilence(t)
	return m.ResumeIndex
}

func TestClientSubscribeSendsTheMessagesOfAMemberAndCopiesTheirBytes(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		v := openSum(t, p)[0]
		client := raft.NewClient(p.System, v.PID())
		defer client.Close()
		for _, withResults := range []bool{false, true} {
			m := &raft.Subscribe{WithResults: withResults}
			plain, served := subscribePlainly(p.System, v, m), newProbe(p.System)
			served.subscribeThrough(client, m)
			for _, n := range []int{1, 2, 3} {
				got, want := nextOf[proto.Message](t, served.got), nextOf[proto.Message](t,
					plain.got)
				if !proto.Equal(got, want) {
					t.Fatalf("got %v, want %v", got, want)
				}
				if applied, ok := got.(*raft.Applied); ok {
					applied.Command[0]++
					if proto.Equal(got, want) {
						t.Fatal("two subscribers share the bytes of a command")
					}
				}
				add(t, v, n)
			}
		}
	})
}

func TestClientSubscribeIsOneSubscriptionAcrossFailovers(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		values := openSum(t, processes...)
		system := processes[2].System
		client := raft.NewClient(system, actor.NewPID(processes[0].Address, "raft/sum/1"),
			actor.NewPID(processes[1].Address, "raft/sum/2"))
		defer client.Close()
		p := newProbe(system)
		p.subscribeThrough(client, &raft.Subscribe{})
		previous := nextOf[*raft.SubscriptionStarted](t, p.got).PreviousIndex
		const count = 2500 // more than a credit before the failure, and after it
		for n := 1; n <= count; n++ {
			values[2].Submit(t.Context(), n)
		}
		for n := 1; n <= 2*count; n++ {
			if n == count/2 {
				processes[0].Kill()
				for n := count + 1; n <= 2*count; n++ {
					values[2].Submit(t.Context(), n)
				}
			}
			m := nextOf[*raft.Applied](t, p.got)
			got, err := raftactor.Messages[int, int]{}.Command(m)
			if got != n || err != nil || m.Number != uint64(n) || m.PreviousIndex != previous {
				t.Fatalf("got %v with %d, %v, want %d after index %d", m, got, err, n, previous)
			}
			previous = m.Index
		}
	})
}

func TestClientSubscribeEnds(t *testing.T) {
	type scene struct {
		*probe
		v      *sumValue
		client *raft.Client
		stop   func()
		next   uint64
	}
	for name, test := range map[string]func(*testing.T, scene){
		"by stop": func(t *testing.T, s scene) {
			s.stop()
			add(t, s.v, 1)
			s.expectPlainSilence(t)
		},
		"by a restart": func(t *testing.T, s scene) {
			s.system.Root.Send(s.pid, func(actor.Context) { panic("a planned failure") })
			s.do(func(actor.Context) {})
			add(t, s.v, 1)
			s.expectPlainSilence(t)
		},
		"with the actor": func(t *testing.T, s scene) {
			s.system.Root.Stop(s.pid)
			s.expectPlainSilence(t)
		},
		"with the client": func(t *testing.T, s scene) {
			s.client.Close()
			got := s.expectPlainEnd(t, raft.SubscriptionEnded_STOPPED, raft.ErrClosed.Error())
			if got != s.next {
				t.Errorf("got ResumeIndex %d, want %d", got, s.next)
			}
		},
		"by a second call": func(t *testing.T, s scene) {
			stop := s.subscribeThrough(s.client, &raft.Subscribe{FromIndex: s.next})
			add(t, s.v, 7)
			s.expectPlainStart(t, 7)
			s.expectPlainSilence(t)
			stop()
			s.expectPlainSilence(t)
		},
		"for a different subscriber": func(t *testing.T, s scene) {
			s.subscribeThrough(s.client, &raft.Subscribe{Subscriber: newProbe(s.system).pid})
			s.expectPlainEnd(t, raft.SubscriptionEnded_STOPPED, "different Subscriber")
		},
		"at a gap": func(t *testing.T, s scene) {
			s.stop()
			addAll(t, s.v, 1, 2)
			_, err := s.client.TakeSnapshot(t.Context(), s.v.PID())
			must(t, err)
			add(t, s.v, 3)
			s.subscribeThrough(s.client, &raft.Subscribe{FromIndex: s.next})
			resume := s.expectPlainEnd(t, raft.SubscriptionEnded_SNAPSHOT, "")
			stop := s.subscribeThrough(s.client, &raft.Subscribe{FromIndex: resume})
			s.expectPlainStart(t, 3)
			stop()
			s.expectPlainSilence(t)
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(1)[0]
				p.Options.Limits.RetainEntries = -1
				s := scene{probe: newProbe(p.System), v: openSum(t, p)[0]}
				s.client = raft.NewClient(p.System, s.v.PID())
				defer s.client.Close()
				s.stop = s.subscribeThrough(s.client, &raft.Subscribe{})
				s.next = nextOf[*raft.SubscriptionStarted](t, s.got).PreviousIndex + 1
				test(t, s)
				status, err := s.v.Status(t.Context())
				if err != nil || status.Subscribers != 0 {
					t.Errorf("got %d subscribers, %v, want none", status.GetSubscribers(), err)
				}
			})
		})
	}
}
