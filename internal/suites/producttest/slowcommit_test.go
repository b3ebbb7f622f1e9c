package producttest

import (
	"context"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A slowGroup has three members and a client. Its state counts the commands.
type slowGroup struct {
	processes []*simtest.Process
	// values are those of the members, and then that of the client.
	values    []*sumValue
	applyTime atomic.Int64
}

func newSlowGroup(t *testing.T, w *simtest.World) *slowGroup {
	g := &slowGroup{processes: w.Processes(3)}
	apply := func(total *int, n int) (int, error) {
		time.Sleep(time.Duration(g.applyTime.Load()))
		return addUp(total, n)
	}
	for _, p := range g.processes {
		p.Options.Limits.DiskStallTimeout = raft.Unlimited
		g.values = append(g.values, closing(t)(raftactor.Open(p.System, "sum", p.Options, apply)))
	}
	must(t, g.values[0].TransferLeadership(patient(t), 1))
	g.values = append(g.values, closing(t)(raftactor.Connect(w.System(), "sum",
		g.processes[0].Address, raftactor.Options{Insecure: true}, addUp)))
	return g
}

func (g *slowGroup) setSyncTime(d time.Duration) {
	for _, p := range g.processes {
		p.Disk.SetSyncTime(d)
	}
}

func (g *slowGroup) lastIndex(t *testing.T) uint64 {
	status, err := g.values[0].Status(patient(t))
	must(t, err)
	return status.LastIndex
}

func allowing(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

func TestSlowCommitsHaveTheirResults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const slow = 5 * time.Second
	for name, slowDown := range map[string]func(*slowGroup, time.Duration){
		"disks":    (*slowGroup).setSyncTime,
		"machines": func(g *slowGroup, d time.Duration) { g.applyTime.Store(int64(d)) },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				g, total := newSlowGroup(t, w), 0
				slowDown(g, slow)
				defer slowDown(g, 0)
				propose := func(v *sumValue) {
					total++
					if got, err := v.Propose(allowing(t, 5*slow), 1); got != total || err != nil {
						t.Fatalf("got %d, %v, want %d", got, err, total)
					}
				}
				for caller, v := range g.values {
					propose(v) // opens a session, and shows how long a commit takes
					before := g.lastIndex(t)
					for range 3 {
						propose(v)
					}
					if got := g.lastIndex(t) - before; got != 3 {
						t.Errorf("caller %d: got %d entries, want 3", caller, got)
					}
					must(t, v.Read(allowing(t, 3*slow), func(*int) {}))
				}
			})
		})
	}
}

func TestCommandsThatQueueAreNotRepeated(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const commands = 100
		g := newSlowGroup(t, w)
		add(t, g.values[3], 0)
		g.applyTime.Store(int64(100 * time.Millisecond))
		before := g.lastIndex(t)
		var callers sync.WaitGroup
		for range commands {
			callers.Go(func() {
				if _, err := g.values[3].Propose(allowing(t, time.Minute), 1); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
		if got := g.lastIndex(t) - before; got != commands {
			t.Errorf("got %d entries, want %d", got, commands)
		}
	})
}

func TestASlowChangeOfMembersEndsWithItsCommit(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const slow = 5 * time.Second
		g := newSlowGroup(t, w)
		add(t, g.values[0], 0)
		g.setSyncTime(slow)
		defer g.setSyncTime(0)
		// The roll call and the change each take a sync, and may wait for one that has begun.
		must(t, g.values[0].Remove(allowing(t, 4*slow+time.Second), 3))
	})
}

func TestABackupOnASlowLinkIsNotSentAgainAndAgain(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const stateBytes, bytesPerSecond = 8 << 20, 200 << 10
		member, client := w.Founder(), w.Process()
		grow := func(state *string, bytes int) (int, error) {
			*state = strings.Repeat("x", bytes)
			return 0, nil
		}
		v, err := raftactor.Open(member.System, "text", member.Options, grow)
		must(t, err)
		defer v.Close(context.Background())
		_, err = v.Propose(patient(t), stateBytes)
		must(t, err)
		options := raftactor.Options{Insecure: true}
		remote, err := raftactor.Connect(client.System, "text", member.Address, options, grow)
		must(t, err)
		defer remote.Close(context.Background())
		client.SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
		must(t, remote.Backup(allowing(t, 2*stateBytes/bytesPerSecond*time.Second), io.Discard))
	})
}

// Requests for the status share the link with other groups.
func TestAWaitingClientAsksForTheLeaderLessAndLessOften(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, hasSession := range []bool{false, true} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			g := newSlowGroup(t, w)
			client := g.values[3]
			if hasSession {
				add(t, client, 0)
			}
			time.Sleep(time.Second)
			g.setSyncTime(30 * time.Second)
			defer g.setSyncTime(0)
			client.Submit(timeout(t, 20*time.Second), 1)
			traffic := func(after time.Duration) int64 {
				time.Sleep(after)
				before := w.SentBytes()
				time.Sleep(3 * time.Second)
				return w.SentBytes() - before
			}
			if early, late := traffic(2*time.Second), traffic(10*time.Second); late > early/2 {
				t.Errorf("got %d bytes at first, and %d later; want half at most", early, late)
			}
		})
	}
}

func TestAWaitingClientSoonFindsTheSuccessorOfASilentLeader(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct{ lastCommand, waited, limit time.Duration }{
		"after a slow command": {lastCommand: 10 * time.Second, limit: 250 * time.Millisecond},
		"after a long wait":    {waited: 35 * time.Second, limit: 1200 * time.Millisecond},
	} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			g := newSlowGroup(t, w)
			client := g.values[3]
			g.applyTime.Store(int64(c.lastCommand))
			_, err := client.Propose(allowing(t, time.Minute), 1)
			must(t, err)
			g.applyTime.Store(0)
			g.setSyncTime(simtest.Forever)
			proposal := client.Submit(allowing(t, time.Minute), 1)
			time.Sleep(c.waited)
			g.processes[0].Silence()
			defer g.processes[0].Heal()
			g.setSyncTime(0)
			add(t, g.values[1], 0)
			start := time.Now()
			if _, err := proposal.Result(); err != nil || time.Since(start) > c.limit {
				t.Errorf("%s: got %v, %v after the election", name, err, time.Since(start))
			}
		})
	}
}
