package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A burstFixture is a group, and a client of its leader that puts each command into a burst.
type burstFixture struct {
	*actortest.Fixture
	leader node.ID
	client *Client
	probe  *persystem.BurstProbe
}

// newBurstFixture returns a fixture whose group has applied the command "opens".
func newBurstFixture(t *testing.T, configure func(*config.Config)) *burstFixture {
	f := &burstFixture{Fixture: actortest.NewFixture(t, 1, 2, 3)}
	f.probe = &persystem.BurstProbe{From: 1}
	persystem.EdgesOf(f.System).Bursts = f.probe
	if configure != nil {
		f.Configure = configure
	}
	f.SpawnFounders()
	f.leader = f.Elect()
	f.client = clientOf(f.Fixture, Config{NoPacing: true}, f.leader)
	t.Cleanup(f.client.Close)
	f.End(f.Proposes(t.Context(), f.client, "opens"))
	return f
}

// propose sends commands before any actor has a turn.
func (f *burstFixture) propose(commands ...string) (all []*actortest.Promise) {
	for _, command := range commands {
		all = append(all, f.Proposes(f.Context(), f.client, command))
	}
	return all
}

func numbered(count int) (commands []string) {
	for k := range count {
		commands = append(commands, fmt.Sprint("c", k))
	}
	return commands
}

// expectApplied waits for commands, and requires that they succeed once, and in order.
func (f *burstFixture) expectApplied(all []*actortest.Promise, commands ...string) {
	f.Helper()
	f.End(all[len(all)-1])
	for k, p := range all {
		if p.Ended != 1 || p.Err != nil || actortest.Number(p.Result.Data) != uint64(k+2) {
			f.Fatalf("command %d: got %+v, want one result with the number %d", k, p, k+2)
		}
	}
	f.ExpectCommands(f.leader, append([]string{"opens"}, commands...)...)
	f.expectNothingCounted()
}

func (f *burstFixture) expectNothingCounted() {
	f.Helper()
	l, queues := &f.client.commands, f.Status(f.leader).Queues
	if l.oldest != nil || l.count != 0 || l.bytes != 0 || l.orderedInFlight != 0 ||
		l.inState != [finished + 1]int{} || l.order.last != 0 || queues.Pending != 0 {
		f.Fatalf("got the list %+v and the queues %v, want them empty", l, queues)
	}
}

func TestCommandsThatWaitForATurnShareARequest(t *testing.T) {
	f := newBurstFixture(t, nil)
	commands := numbered(request.BurstMax + 1)
	f.expectApplied(f.propose(commands...), commands...)
	if formed, dissolved := f.probe.Formed.Load(), f.probe.Dissolved.Load(); formed != 2 ||
		dissolved != 0 {
		t.Errorf("got %d bursts, %d of them dissolved, want 2 and 0", formed, dissolved)
	}
}

func TestACommandOfABurstPassesNoOtherRequest(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.propose("a")
	f.Propose(f.leader, "b")
	f.End(f.propose("c")[0])
	f.ExpectCommands(f.leader, "opens", "a", "b", "c")
}

func TestTheLimitsOfAMemberCountTheCommandsOfABurst(t *testing.T) {
	const fiveBytes = 5 * (request.BytesMin + 8) // five commands
	for name, configure := range map[string]func(*config.Config){
		"RequestsMax":         func(c *config.Config) { c.RequestsMax = 5 },
		"RequestBytesMax":     func(c *config.Config) { c.RequestBytesMax = fiveBytes },
		"PendingMax":          func(c *config.Config) { c.PendingMax = 5 },
		"PendingBytesMax":     func(c *config.Config) { c.PendingBytesMax = fiveBytes },
		"UncommittedBytesMax": func(c *config.Config) { c.UncommittedBytesMax = 5 * 60 },
	} {
		t.Run(name, func(t *testing.T) {
			// appended returns how many of the commands reach the log before any is committed.
			appended := func(from int) uint64 {
				f := newBurstFixture(t, configure)
				f.client.burstFrom = from
				before, commands := f.Status(f.leader).LastIndex, numbered(9)
				all := f.propose(commands...)
				f.Run()
				count := f.Status(f.leader).LastIndex - before
				f.expectApplied(all, commands...)
				return count
			}
			if got, want := appended(0), appended(100); got != want || got == 9 {
				t.Errorf("%d commands are appended, want %d as without bursts", got, want)
			}
		})
	}
}

func TestAFinishedCommandOfABurstFreesItsPlaceAtOnce(t *testing.T) {
	f := newBurstFixture(t, nil)
	var pending, unfinished []int
	f.Machines[f.leader].OnApply = func(machine.Command) error {
		pending = append(pending, int(f.Status(f.leader).Queues.Pending))
		unfinished = append(unfinished, f.client.commands.count)
		return nil
	}
	for _, command := range numbered(3) {
		if err := f.client.ProposeAsync(t.Context(), []byte(command), nil); err != nil {
			t.Fatal(err)
		}
	}
	if waiting := f.Status(f.leader).Queues.Requests; waiting != 3 {
		t.Errorf("the mailbox counts %d requests, want 3", waiting)
	}
	f.Pass(2)
	if want := []int{3, 2, 1}; !slices.Equal(pending, want) || !slices.Equal(unfinished, want) {
		t.Errorf("the member counts %v, and the client %v, want %v", pending, unfinished, want)
	}
}

func TestACanceledCommandOfABurstIsNotAppended(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.Held[f.PID(f.leader).Id] = true
	ctx, cancel := context.WithCancel(t.Context())
	first, canceled := f.propose("a")[0], f.Proposes(ctx, f.client, "canceled")
	cancel()
	for canceled.Ended == 0 {
		f.Clock.Advance(clientTick)
		f.Run()
	}
	clear(f.Held)
	if f.End(first); first.Err != nil || !errors.Is(canceled.Err, context.Canceled) {
		t.Errorf("got %v and %v, want only the second command canceled", first.Err, canceled.Err)
	}
	f.ExpectCommands(f.leader, "opens", "a")
}

func TestCanceledCommandsOfABurstLeaveAHangingMember(t *testing.T) {
	f := newBurstFixture(t, nil)
	for _, id := range f.Others(f.leader) {
		f.Store(id).Set(func(s *actortest.Store) { s.Slow = true })
	}
	f.Store(f.leader).Set(func(s *actortest.Store) { s.Slow = true })
	ctx, cancel := context.WithCancel(t.Context())
	f.propose("a")
	f.Proposes(ctx, f.client, "canceled")
	f.Proposes(ctx, f.client, "canceled, too")
	f.Run()
	cancel()
	f.Pass(25)
	if pending := f.Status(f.leader).Queues.Pending; pending != 1 {
		t.Errorf("the member counts %d commands, want 1", pending)
	}
}

func TestARejectedBurstIsSentAgainAsSingleCommands(t *testing.T) {
	f := newBurstFixture(t, nil)
	commands := numbered(5)
	all := f.propose(commands...)
	f.client.commands.bursts.open.first.Reject(f.System, &raftpb.Rejected{
		Code: raftpb.Code_OVERLOADED, Outcome: raftpb.Outcome_NOT_APPLIED,
	})
	f.Run()
	all = append(all, f.propose("later")...)
	f.expectApplied(all, append(commands, "later")...)
	if formed := f.probe.Formed.Load(); formed != 1 {
		t.Errorf("got %d bursts, want no further one so soon after a rejection", formed)
	}
}

func TestAnIdleClientKeepsNothingForBursts(t *testing.T) {
	f := newBurstFixture(t, nil)
	f.expectApplied(f.propose("a", "b"), "a", "b")
	if f.client.commands.bursts != nil {
		t.Errorf("got %+v, want nil", f.client.commands.bursts)
	}
}
