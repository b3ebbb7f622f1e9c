package producttest

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func subscribePlainly(system *actor.ActorSystem, v *sumValue, m *raft.Subscribe) *probe {
	p := newProbe(system)
	system.Root.RequestWithCustomSender(v.PID(), m, p.pid)
	return p
}

// expectPlainStart wants the start of a subscription, and then a command.
func (p *probe) expectPlainStart(t *testing.T, want int) *raft.Applied {
	t.Helper()
	started := nextOf[*raft.SubscriptionStarted](t, p.got)
	m := nextOf[*raft.Applied](t, p.got)
	got, err := raftactor.Messages[int, int]{}.Command(m)
	if got != want || m.PreviousIndex != started.PreviousIndex ||
		m.GroupId != started.GetGroupId() {
		t.Errorf("got %v, and then %v with %d, %v, want %d", started, m, got, err, want)
	}
	return m
}

// slowly is addUp for a member that has not caught up when its subscriber begins.
func slowly(total *int, n int) (int, error) {
	time.Sleep(10 * time.Millisecond)
	return addUp(total, n)
}

func TestAPlainSubscriptionFromNowOnGetsNoCommandFromBeforeARestart(t *testing.T) {
	for _, isKilled := range []bool{false, true} {
		for _, withResults := range []bool{false, true} {
			t.Run(fmt.Sprint("killed=", isKilled, "/results=", withResults), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					p := w.Founder()
					v := openSum(t, p)[0]
					addAll(t, v, 1, 1, 1)
					if isKilled {
						p.Kill()
					}
					v.Close(t.Context())
					p.Restart()
					v = closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
					request := &raft.Subscribe{WithResults: withResults}
					subscriber := subscribePlainly(p.System, v, request)
					add(t, v, 10)
					subscriber.expectPlainStart(t, 10)
				})
			})
		}
	}
}

func TestAPlainSubscriptionFromNowOnGetsNoCommandFromItsMembersAbsence(t *testing.T) {
	for _, needsSnapshot := range []bool{false, true} {
		t.Run(fmt.Sprint("snapshot=", needsSnapshot), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(3)
				for _, p := range processes {
					p.Options.Limits.RetainEntries = -1
				}
				members, p := openSum(t, processes...), processes[2]
				must(t, members[2].Close(patient(t)))
				addAll(t, members[0], 1, 1, 1)
				if needsSnapshot {
					must(t, members[0].Snapshot(patient(t)))
				}
				addAll(t, members[0], 1, 1, 1)
				time.Sleep(10 * time.Second)
				p.Restart()
				v := closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
				subscriber := subscribePlainly(p.System, v, &raft.Subscribe{})
				time.Sleep(time.Millisecond)
				add(t, members[0], 10)
				subscriber.expectPlainStart(t, 10)
			})
		})
	}
}

func TestAPlainSubscriptionStartsWithoutALeader(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(2)
		members := openSum(t, processes...)
		addAll(t, members[0], 1, 1)
		closeSums(t, members...)
		reopen := func(p *simtest.Process) *sumValue {
			p.Restart()
			return closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
		}
		v := reopen(processes[0])
		subscriber := subscribePlainly(processes[0].System, v, &raft.Subscribe{})
		if time.Sleep(3 * time.Second); len(subscriber.got) == 0 {
			t.Error("got no message after 3 s")
		}
		add(t, reopen(processes[1]), 10)
		subscriber.expectPlainStart(t, 10)
	})
}

// subscribeAnother returns a subscriber, and the sender of its Subscribe.
func subscribeAnother(system *actor.ActorSystem, v *sumValue) (subscriber, sender *probe) {
	subscriber = newProbe(system)
	return subscriber, subscribePlainly(system, v, &raft.Subscribe{Subscriber: subscriber.pid})
}

func TestTheSenderOfASubscribeWaitsForNoLeader(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(2)
		members := openSum(t, processes...)
		addAll(t, members[0], 1, 1)
		closeSums(t, members...)
		reopen := func(p *simtest.Process) *sumValue {
			p.Restart()
			return closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
		}
		v, start := reopen(processes[0]), time.Now()
		subscriber, sender := subscribeAnother(processes[0].System, v)
		nextOf[*raft.SubscriptionStarted](t, sender.got)
		if took := time.Since(start); took > 100*time.Millisecond {
			t.Errorf("got the reply after %v, want it at once", took)
		}
		add(t, reopen(processes[1]), 10)
		subscriber.expectPlainStart(t, 10)
		if len(sender.got) > 0 {
			t.Errorf("got %v, want no second reply", <-sender.got)
		}
	})
}

func TestTheSenderOfASubscribeGetsTheSubscribersIndexIfThereIsALeader(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		processes := w.Processes(3)
		members, p := openSum(t, processes...), processes[2]
		must(t, members[2].Close(patient(t)))
		for range 50 {
			add(t, members[0], 1)
		}
		time.Sleep(10 * time.Second)
		p.Restart()
		v := closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
		for statusOf(t, v).Leader == 0 {
			time.Sleep(100 * time.Microsecond)
		}
		synctest.Wait() // the status may name the leader before the end of the member's turn
		subscriber, sender := subscribeAnother(p.System, v)
		reply := nextOf[*raft.SubscriptionStarted](t, sender.got)
		add(t, members[0], 10)
		if got := subscriber.expectPlainStart(t, 10); got.PreviousIndex != reply.PreviousIndex {
			t.Errorf("got the reply %v, want the index %d", reply, got.PreviousIndex)
		}
	})
}

func TestAStreamFromNowOnGetsNoCommandFromBeforeARestart(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		v := openSum(t, p)[0]
		addAll(t, v, 1, 1, 1)
		last := raft.Index(v.WriteIndex())
		p.Kill()
		v.Close(t.Context())
		p.Restart()
		v = closing(t)(raftactor.Open(p.System, "sum", p.Options, slowly))
		client := raft.NewClient(p.System, v.PID())
		defer client.Close()
		time.AfterFunc(time.Millisecond, func() { v.Submit(t.Context(), 10) })
		for c, err := range client.Applied(patient(t), 0) {
			if err != nil || c.Index <= last {
				t.Errorf("got index %d, %v, want one after %d", c.Index, err, last)
			}
			break
		}
	})
}

func TestAPlainSubscriberDecodesResults(t *testing.T) {
	simulate(t, func(t *testing.T) {
		for _, codec := range []raftactor.Codec{nil, gobCodec{}} {
			messages := raftactor.Messages[int, int]{Codec: codec}
			system, o := newSystem(t), raftactor.Options{Codec: codec}
			v := closing(t)(raftactor.Open(system, "sum", o, func(total *int, n int) (int, error) {
				if n < 0 {
					return 0, fmt.Errorf("adding (%w) fails", errNegative)
				}
				return addUp(total, n)
			}))
			add(t, v, 5)
			_, want := v.Propose(patient(t), -1)
			p := subscribePlainly(system, v, &raft.Subscribe{FromIndex: 1, WithResults: true})
			nextOf[*raft.SubscriptionStarted](t, p.got)
			if got, err := messages.AppliedResult(nextOf[*raft.Applied](t, p.got)); got != 5 {
				t.Errorf("got %d, %v, want 5", got, err)
			}
			_, err := messages.AppliedResult(nextOf[*raft.Applied](t, p.got))
			if !errors.Is(err, errNegative) || err.Error() != want.Error() {
				t.Errorf("got %v, want %v", err, want)
			}
			_, err = messages.AppliedResult(&raft.Applied{Index: 7})
			expectText(t, err, "WithResults")
		}
	})
}

// Programs dereference the field.
func TestAPlainSubscriberGetsZeroForAnUnknownGroupID(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)[0]
		v := closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
		subscriber := subscribePlainly(p.System, v, &raft.Subscribe{FromIndex: 1})
		got := nextOf[*raft.SubscriptionStarted](t, subscriber.got)
		if got.GroupId == nil || *got.GroupId != 0 {
			t.Errorf("got {%v}, want the group ID set to zero", got)
		}
	})
}
