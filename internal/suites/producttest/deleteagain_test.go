package producttest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// Members 3, 4 and 5 are cut off. They are a majority, and a restart would bring them back.
func TestARepeatedDeletionOfAFailedGroupNeedsAMajority(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		caller int // 5 is a client
		pause  time.Duration
	}{
		"by the deleted member":           {0, 0},
		"by another member":               {1, 0},
		"by one that has found it itself": {1, 20 * time.Second},
		"by a client":                     {5, 0},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				all := newWardOf(t, w.Processes(5), panicsAt(0, 1, 2, 3, 4))
				all.infect()
				all.interruptDeletion()
				client := w.Process()
				connected := closing(t)(raftactor.Connect(client.System, "sum", all.p[1].Address,
					raftactor.Options{Insecure: true}, addUp))
				for _, p := range all.p[2:] {
					p.Cut(all.p[0], all.p[1], client)
				}
				time.Sleep(c.pause)
				caller := append(all.members, connected)[c.caller]
				if err := caller.Delete(patient(t)); !errors.Is(err, raft.ErrUnknown) {
					t.Errorf("got %v, want ErrUnknown", err)
				}
				for _, p := range all.p[2:] {
					p.Heal()
				}
				time.Sleep(2 * time.Second)
				must(t, all.members[2].Delete(patient(t)))
				all.expectDeleted(0, 1, 2, 3, 4)
				must(t, all.members[0].Delete(patient(t)))
			})
		})
	}
}

func TestAllFailedMembersDeleteTheirGroupAtOnce(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var members []*sumValue
		for _, p := range w.Processes(3) { // without another group, so that the ports close
			members = append(members, closing(t)(raftactor.Open(p.System, "sum", p.Options,
				func(*int, int) (int, error) { panicsAt(0)(0); return 0, nil })))
		}
		ward{t: t, members: members}.infect()
		errs := make(chan error)
		for _, v := range members {
			go func() { errs <- v.Delete(patient(t)) }()
		}
		for range members {
			if err := <-errs; err != nil {
				t.Error(err)
			}
		}
	})
}

func TestADeletionNamesTheDisksThatHoldItUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	hang := func(p *simtest.Process) { p.Disk.SetSyncTime(simtest.Forever) }
	fill := func(p *simtest.Process) { p.Disk.Fill(0) }
	for name, c := range map[string]struct {
		members, healthy int
		harm             func(*simtest.Process)
		want             string
	}{
		"two hang":   {3, 1, hang, "repair the hanging disk of member 2 and member 3"},
		"all hang":   {3, 0, hang, "repair the hanging disk of member 1"},
		"one hangs":  {1, 0, hang, "repair the hanging disk of member 1"},
		"no reserve": {1, 0, fill, "make space on the full disk of member 1"},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				processes := w.Processes(c.members)
				v := openText(t, "text", processes...)[0]
				for _, p := range processes[c.healthy:] {
					c.harm(p)
					defer p.Disk.Heal()
				}
				_, _ = v.Propose(timeout(t, 5*time.Second), strings.Repeat("x", 600<<10))
				err := v.Delete(timeout(t, 10*time.Second))
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}
