package producttest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/persist"
)

// sickening is the command at which the members of a ward fall ill.
const sickening = 13

// A ward is three processes with the group "sum", and with "other", which keeps their connections.
type ward struct {
	t       *testing.T
	p       []*simtest.Process
	members []*sumValue
}

// newWard calls ill before the member with the index k applies the command sickening. Member 0
// leads.
func newWard(t *testing.T, w *simtest.World, ill func(k int)) ward {
	return newWardOf(t, w.Processes(3), ill)
}

func newWardOf(t *testing.T, processes []*simtest.Process, ill func(k int)) ward {
	all := ward{t: t, p: processes}
	for k, p := range all.p {
		closing(t)(raftactor.Open(p.System, "other", p.Options, addUp))
		all.members = append(all.members, closing(t)(raftactor.Open(p.System, "sum", p.Options,
			func(total *int, n int) (int, error) {
				if n == sickening {
					ill(k)
				}
				return addUp(total, n)
			})))
	}
	add(t, all.members[0], 1)
	must(t, all.members[0].TransferLeadership(patient(t), 1))
	add(t, all.members[0], 1)
	return all
}

// panicsAt returns an illness of the members with these indices. All learn of the commit first.
func panicsAt(indices ...int) func(int) {
	return func(k int) {
		if time.Sleep(time.Second); slices.Contains(indices, k) {
			panic("poison")
		}
	}
}

func (w ward) infect() {
	_, _ = w.members[0].Propose(timeout(w.t, 3*time.Second), sickening)
	time.Sleep(2 * time.Second)
}

func timeout(t *testing.T, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// expectDeleted requires that these members have ended, and that no list has their group.
func (w ward) expectDeleted(indices ...int) {
	w.t.Helper()
	for _, k := range indices {
		p := w.p[k]
		stored, err := raftactor.StoredGroups(p.System, p.Options)
		must(w.t, err)
		if !errors.Is(w.members[k].Err(), raftactor.ErrDeleted) || slices.Contains(stored, "sum") ||
			slices.Contains(raftactor.Groups(p.System), "sum") {
			w.t.Errorf("member %d: got %v, the groups %v, and the stored ones %v", k+1,
				w.members[k].Err(), raftactor.Groups(p.System), stored)
		}
	}
}

func TestAFailedMemberIsListedUntilItIsClosedOrOpenedAgain(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, panicsAt(0, 1, 2))
		all.infect()
		expect := func(p *simtest.Process, failures int, want ...string) {
			t.Helper()
			far, err := raftactor.GroupsAt(patient(t), w.System(), p.Address,
				raftactor.Options{Insecure: true})
			own, failed := raftactor.Groups(p.System), registry.Of(p.System).All(registry.Failed)
			if !slices.Equal(far, want) || !slices.Equal(own, want) || len(failed) != failures {
				t.Errorf("got %v, %v from afar, %v, and %d failures, want %v and %d", far, err, own,
					len(failed), want, failures)
			}
		}
		p := all.p[0]
		expect(p, 1, "other", "sum")
		err := raftactor.RemoveProcess(patient(t), p.System, all.p[2].Address)
		if err == nil || !strings.Contains(err.Error(), `"sum"`) {
			t.Errorf("got %v, want that the removal has left out the failed group", err)
		}
		must(t, all.members[0].Close(patient(t)))
		expect(p, 0, "other")

		p = all.p[1]
		closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
		expect(p, 0, "other", "sum")
		if err := all.members[1].Delete(patient(t)); err == nil {
			t.Error("the failed value has deleted the member that has replaced it")
		}
	})
}

func TestAGroupWithFailedMembersIsDeleted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		failed []int
		caller int // 3 is a client
	}{
		"all, by a member":           {[]int{0, 1, 2}, 1},
		"all, by a client":           {[]int{0, 1, 2}, 3},
		"a majority, by the other":   {[]int{0, 1}, 2},
		"a minority, by that one":    {[]int{1}, 1},
		"a minority, by another one": {[]int{2}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				all := newWard(t, w, panicsAt(c.failed...))
				all.infect()
				callers := append(all.members, connectSum(t, w, all.p...))
				must(t, callers[c.caller].Delete(patient(t)))
				all.expectDeleted(0, 1, 2)
			})
		})
	}
}

func TestAFailedMemberDoesNotDeleteAGroupThatItCannotReach(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, panicsAt(2))
		all.infect()
		all.p[2].Silence()
		err := all.members[2].Delete(timeout(t, 10*time.Second))
		if !errors.Is(err, raft.ErrNotApplied) {
			t.Fatalf("got %v, want ErrNotApplied", err)
		}
		must(t, all.members[0].Delete(patient(t)))
		all.p[2].Heal()
		time.Sleep(20 * time.Second) // its probe finds a tombstone
		all.expectDeleted(0, 1, 2)
	})
}

func TestAGroupWhoseMachinesHangIsDeleted(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		hanging := make(chan struct{})
		all := newWard(t, w, func(int) { <-hanging })
		cure := sync.OnceFunc(func() { close(hanging) })
		defer cure()
		all.infect()
		must(t, all.members[1].Delete(timeout(t, 10*time.Second)))
		all.expectDeleted(0, 1, 2)
		time.AfterFunc(time.Second, cure) // Open waits for the name
		if got := add(t, openSum(t, all.p...)[0], 1); got != 1 {
			t.Errorf("got the total %d, want 1 in a new group", got)
		}
	})
}

func TestTheNextStartDeletesTheDataOfAHangingGroupThatIsNotOpened(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, hanging := w.Founder(), make(chan struct{})
		must(t, reopenText(t, "damaged", p)[0].Close(patient(t)))
		sick, err := raftactor.Open(p.System, "sick", p.Options, func(*int, int) (int, error) {
			<-hanging
			return 0, nil
		})
		must(t, err)
		_, _ = sick.Propose(timeout(t, 3*time.Second), 1)
		must(t, sick.Delete(patient(t)))
		p.Kill()
		close(hanging)
		time.Sleep(time.Minute)
		must(t, os.WriteFile(filepath.Join(p.Options.Dir, "deleted", "damaged"),
			[]byte("group=12 incarnation=zz\n"), 0o600))
		p.Restart()
		must(t, openSum(t, p)[0].Close(patient(t)))
		store, err := persist.Inspect(p.Options.Dir)
		must(t, err)
		if len(store.Members) != 2 {
			t.Errorf("got the members %v, want none of the deleted group", store.Members)
		}
	})
}

func TestADeletionOutlastsItsContextFromThePointOfNoReturn(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		all.p[2].Silence()
		all.p[1].SetLink(simtest.Link{Delay: 20 * time.Millisecond})
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			<-all.members[0].Done() // the reply is in flight
			cancel()
		}()
		if err := all.members[1].Delete(ctx); !errors.Is(err, raft.ErrUnknown) {
			t.Errorf("got %v, want ErrUnknown", err)
		}
		time.Sleep(200 * time.Millisecond) // before any probe, and any timeout of the silent one
		all.expectDeleted(0, 1)
	})
}

func TestGroupsAtOmitsAGroupWhoseDeletionAProcessHasMissed(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		first, late := all.p[0], all.p[2]
		must(t, all.members[2].Close(patient(t)))
		must(t, all.members[0].Delete(patient(t)))
		late.Cut(first, all.p[1])
		all.members[2] = closing(t)(raftactor.Open(late.System, "sum", late.Options, addUp))
		expect := func(o raftactor.Options, want ...string) {
			t.Helper()
			got, err := raftactor.GroupsAt(patient(t), w.System(), late.Address, o)
			if !slices.Equal(got, want) {
				t.Errorf("got %v, %v, want %v", got, err, want)
			}
		}
		expect(raftactor.Options{Insecure: true}, "other", "sum")
		expect(first.Options, "other") // by the caller's tombstone
		late.Heal()
		time.Sleep(100 * time.Millisecond)
		expect(raftactor.Options{Insecure: true}, "other") // by that of another process
	})
}
