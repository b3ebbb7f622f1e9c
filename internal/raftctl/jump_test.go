package raftctl

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A pastList is a stopped list. Its backup and the copy of its directory contain "a" and "b", and
// lack the later commands.
type pastList struct {
	backup, copy string
	// kept is the index of "b", and lost the index of the last command.
	kept, lost uint64
}

func newPastList(t *testing.T, p *simtest.Process) pastList {
	past := pastList{backup: filepath.Join(t.TempDir(), "backup"), copy: t.TempDir()}
	v := reopenList(t, p)
	past.kept = indexOf(t, v, "a", "b")
	must(t, v.Close(t.Context()))
	must(t, os.CopyFS(past.copy, os.DirFS(p.Options.Dir)))
	v = reopenList(t, p) // the backup ends with an entry that is no command
	expectList(t, v, "a", "b")
	mustCtl(t, "backup", past.backup, "--at", p.Address, "--insecure")
	past.lost = indexOf(t, v, strings.Split("cdefghijklmnopqrstuvwxyz", "")...)
	must(t, v.Close(t.Context()))
	return past
}

// indexOf adds items to a list, and returns the index of the last.
func indexOf(t *testing.T, v *list, items ...string) uint64 {
	t.Helper()
	propose(t, v, items...)
	return v.WriteIndex()
}

// successors return a new directory whose group continues from a backup, or from a copy.
var successors = map[string]func(t *testing.T, backup, copy string) (dir string){
	"restore": func(t *testing.T, backup, _ string) string {
		dir := t.TempDir()
		expectOutput(t, exitOK, fmt.Sprint("continues after index ", time.Now().UnixMicro()/1e6),
			"restore", backup, dir)
		return dir
	},
	"recovery": func(t *testing.T, _, copy string) string {
		dir := t.TempDir()
		must(t, os.CopyFS(dir, os.DirFS(copy)))
		expectOutput(t, exitOK, "the indices jump", "recover", "--all", dir, "--yes", "--force")
		return dir
	},
	"salvage": func(t *testing.T, _, copy string) string {
		dir := t.TempDir()
		expectOutput(t, exitOK, "the indices jump", "recover", "--all", copy, "--yes",
			"--into", dir)
		return dir
	},
}

func TestASuccessorIssuesNoIndexAgain(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, succeed := range successors {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			past := newPastList(t, p)
			highest := past.lost
			for range 2 { // the second successor must also pass the first
				time.Sleep(time.Second)
				p.Options.Dir = succeed(t, past.backup, past.copy)
				v := reopenList(t, p)
				if got := indexOf(t, v, "new"); got <= highest || got >= 1<<53 {
					t.Fatalf("got the index %d, want one between %d and 2^53", got, highest)
				}
				joined := openList(t, raftactor.Options{
					Join: p.Address, Address: freeAddress(t), Dir: t.TempDir(), Learner: true,
				})
				before := indexOf(t, joined, "joined")
				must(t, errors.Join(joined.Close(t.Context()), v.Close(t.Context())))
				v = reopenList(t, p)
				if highest = indexOf(t, v, "restarted"); highest > before+10 {
					t.Errorf("got the index %d after %d, want no second jump", highest, before)
				}
				expectList(t, v, "a", "b", "new", "joined", "restarted")
				must(t, v.Close(t.Context()))
				mustCtl(t, "wal", "verify", p.Options.Dir)
			}
		})
	}
}

// itemsAfter returns the first count items of a subscription, or its error.
func itemsAfter(system *actor.ActorSystem, v *list, index uint64, count int) (s string, err error) {
	done := make(chan struct{})
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			v.SubscribeAfter(ctx, index)
		case *raftactor.Applied[string, int]:
			if s += m.Command; len(s) == count {
				ctx.Stop(ctx.Self())
			}
		case *raftactor.SubscriptionEnded:
			err = m.Err
			ctx.Stop(ctx.Self())
		case *actor.Stopped:
			close(done)
		}
	}))
	<-done
	return s, err
}

func TestASubscriberAtALostIndexGetsAGap(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, succeed := range successors {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			past := newPastList(t, p)
			p.Options.Dir = succeed(t, past.backup, past.copy)
			for range 2 {
				v := reopenList(t, p)
				propose(t, v, "x")
				if got, err := itemsAfter(p.System, v, past.lost, 1); !errors.Is(err,
					raft.ErrCompacted) {
					t.Errorf("got %q and %v, want a gap", got, err)
				}
				must(t, v.Close(t.Context()))
			}
		})
	}
}

func TestSubscribersCrossTheJumpOfARecovery(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		past := newPastList(t, p)
		p.Options.Dir = successors["recovery"](t, "", past.copy)
		expect := func(system *actor.ActorSystem, v *list, after uint64, want string) {
			if got, err := itemsAfter(system, v, after, len(want)); got != want {
				t.Errorf("got %q and %v after %d, want %q", got, err, after, want)
			}
		}
		p.Disk.SetSnapshotDelay(10 * time.Second)
		v := reopenList(t, p)
		go v.Propose(withDeadline(t), "x")
		expect(p.System, v, 0, "abx") // it begins before the jump
		must(t, v.Close(t.Context()))
		v = reopenList(t, p)
		expect(p.System, v, past.kept, "x")
		system := newSystem()
		joined, err := raftactor.Open(system, "list", raftactor.Options{
			Join: p.Address, Address: freeAddress(t), Dir: t.TempDir(), Insecure: true,
		}, add)
		must(t, err)
		defer joined.Close(context.Background())
		expect(system, joined, 0, "abx")
	})
}

func TestAJumpSurvivesAPowerCutAtAnyTime(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for after := time.Duration(0); after < 600*time.Millisecond; after += 25 * time.Millisecond {
		simulateAs(t, after.String(), func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			past := newPastList(t, p)
			dir := successors["recovery"](t, "", past.copy)
			must(t, errors.Join(os.RemoveAll(p.Options.Dir), os.Rename(dir, p.Options.Dir)))
			p.Disk.EnableCache()
			p.Disk.SetSyncTime(40 * time.Millisecond)
			v := reopenList(t, p)
			time.Sleep(after)
			p.LosePower()
			v.Close(t.Context())
			v = reopenList(t, p)
			if got := indexOf(t, v, "new"); got <= past.lost {
				t.Errorf("got the index %d, want one above %d", got, past.lost)
			}
			expectList(t, v, "a", "b", "new")
		})
	}
}

func TestAJumpKeepsTheCheckForTheOldGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p, lists := securedLists(t)
		must(t, lists[0].Close(t.Context()))
		p[0].Silence()
		p[0].Options.Founders = ""
		for range 2 {
			mustCtl(t, "recover", "--all", p[0].Options.Dir, "--yes", "--force")
			v := reopenList(t, p[0])
			expectList(t, v, "a")
			must(t, v.Close(t.Context()))
		}
		p[0].Heal()
		p[0].Restart()
		if _, err := raftactor.Open(p[0].System, "list", p[0].Options, add); !errors.Is(err,
			raft.ErrFounding) {
			t.Errorf("got %v, want ErrFounding", err)
		}
	})
}

func TestRestoredDataDoesNotServeBesideItsGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p, backup := simtest.Of(t).Processes(1)[0], filepath.Join(t.TempDir(), "backup")
		old := reopenList(t, p)
		propose(t, old, "a")
		mustCtl(t, "backup", backup, "--at", p.Address, "--insecure")
		o := raftactor.Options{Dir: successors["restore"](t, backup, "")}
		rehearsal := openList(t, o)
		expectList(t, rehearsal, "a")
		must(t, rehearsal.Close(t.Context()))
		o.Address, o.Insecure = freeAddress(t), true
		_, err := raftactor.Open(newSystem(), "list", o, add)
		if !errors.Is(err, raft.ErrFounding) {
			t.Fatalf("got %v, want ErrFounding", err)
		}
		propose(t, old, "b")
		must(t, old.Close(t.Context()))
		expectList(t, openList(t, o), "a")
	})
}

// A lastIndex is a durable state machine whose database is the index of its last command.
type lastIndex struct {
	index       raft.Index
	snapshotErr error
	restores    int
}

func (m *lastIndex) AppliedIndex() raft.Index { return m.index }

func (m *lastIndex) Apply(c raft.Command) ([]byte, error) {
	m.index = c.Index
	return nil, nil
}

func (m *lastIndex) Query([]byte) ([]byte, error) { return nil, nil }

func (m *lastIndex) Snapshot() (raft.View, error) {
	return raft.BytesView(binary.BigEndian.AppendUint64(nil, uint64(m.index))), m.snapshotErr
}

func (m *lastIndex) Restore(r io.Reader) error {
	m.restores++
	return binary.Read(r, binary.BigEndian, &m.index)
}

// run starts a member, proposes commands, and stops it. It returns the member's health.
func (m *lastIndex) run(t *testing.T, p *simtest.Process, commands int) (health, err error) {
	p.Restart()
	h, err := raftactor.OpenMachine(p.System, "list", p.Options, func() raft.Machine { return m })
	if err != nil {
		return nil, err
	}
	defer h.Close(context.Background())
	for range commands {
		if _, err := h.Client().Propose(withDeadline(t), []byte("x")); err != nil {
			<-h.Done()
			return nil, h.Err()
		}
	}
	return h.Health(withDeadline(t)), nil
}

// pastDatabase is newPastList for a lastIndex. kept and lost are the values of its database.
func pastDatabase(t *testing.T, p *simtest.Process) pastList {
	past, m := pastList{copy: t.TempDir()}, &lastIndex{}
	p.Restart()
	h, err := raftactor.OpenMachine(p.System, "list", p.Options, func() raft.Machine { return m })
	must(t, err)
	_, err = h.Client().Propose(withDeadline(t), []byte("x"))
	must(t, errors.Join(err, h.Snapshot(withDeadline(t)), h.Close(t.Context())))
	past.kept, past.backup = uint64(m.index), backUp(t, p.Options.Dir, "list")
	must(t, os.CopyFS(past.copy, os.DirFS(p.Options.Dir)))
	_, err = m.run(t, p, 20)
	must(t, err)
	past.lost = uint64(m.index)
	return past
}

func TestASuccessorKeepsANewerDatabase(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, succeed := range successors {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			past := pastDatabase(t, p)
			p.Options.Dir = succeed(t, past.backup, past.copy)
			for range 2 { // the second round follows the jump of a recovery
				newer := &lastIndex{index: raft.Index(past.lost)}
				_, err := newer.run(t, p, 1)
				if !strings.Contains(fmt.Sprint(err), "may be the only copy") ||
					*newer != (lastIndex{index: raft.Index(past.lost)}) {
					t.Fatalf("got %v and %+v, want a refusal and no change", err, newer)
				}
				matching := &lastIndex{index: raft.Index(past.kept)}
				_, err = matching.run(t, p, 1)
				if must(t, err); uint64(matching.index) <= past.lost {
					t.Errorf("got the index %d, want one above %d", matching.index, past.lost)
				}
			}
		})
	}
}

func TestARecoveredMemberServesIfItsJumpFails(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		past := pastDatabase(t, p)
		p.Options.Dir = successors["recovery"](t, "", past.copy)
		m := &lastIndex{index: raft.Index(past.kept), snapshotErr: errors.New("a bug")}
		health, err := m.run(t, p, 1)
		if must(t, err); !strings.Contains(fmt.Sprint(health), "indices have not jumped") {
			t.Errorf("got %v, want a problem", health)
		}
		m.snapshotErr = nil // the remedy that the problem names
		mustCtl(t, "recover", "--all", p.Options.Dir, "--yes", "--force")
		health, err = m.run(t, p, 1)
		if must(t, errors.Join(err, health)); uint64(m.index) <= past.lost || m.restores > 0 {
			t.Errorf("got %+v, want an index above %d, and no Restore", m, past.lost)
		}
	})
}
