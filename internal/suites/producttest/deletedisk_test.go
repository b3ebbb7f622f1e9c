package producttest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// The directories come back with the data of a majority, and without a tombstone.
func TestADeletionFailsWhileTheDirectoriesOfAMajorityAreAway(t *testing.T) {
	for name, leavesMountPoint := range map[string]bool{"moved": false, "unmounted": true} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				all := newWard(t, w, nil)
				for _, p := range all.p[1:] {
					must(t, os.Rename(p.Options.Dir, filepath.Join(t.TempDir(), "away")))
					if leavesMountPoint {
						must(t, os.Mkdir(p.Options.Dir, 0o700))
					}
				}
				time.Sleep(5 * time.Second)
				err := all.members[0].Delete(timeout(t, 5*time.Second))
				if err == nil || !strings.Contains(err.Error(), "moved or replaced") {
					t.Errorf("got %v, want the cause", err)
				}
				for _, p := range all.p[1:] {
					if files, _ := os.ReadDir(p.Options.Dir); len(files) > 0 {
						t.Errorf("got %v in place of the store, want nothing", files)
					}
				}
				for _, p := range all.p[1:] { // closing a failed store returns its failure
					p.Kill()
				}
			})
		})
	}
}

// A store that has filled its volume holds its last reserve in a spare log file.
func TestADeletionTakesTheRoomForItsTombstonesFromSpareFiles(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		time.Sleep(time.Second)
		for _, p := range all.p {
			p.Disk.Fill(0)
		}
		must(t, all.members[0].Delete(patient(t)))
		time.Sleep(time.Second)
		all.expectDeleted(0, 1, 2)
	})
}

func TestADeletionWithoutRoomForATombstoneRemovesNoMember(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		all := newWard(t, w, nil)
		for _, p := range all.p {
			p.Disk.SetSize(1) // other programs take all room that the store releases
		}
		err := all.members[0].Delete(patient(t))
		if !errors.Is(err, raft.ErrNotApplied) || !strings.Contains(err.Error(), "no space") {
			t.Fatalf("got %v, want ErrNotApplied and the cause", err)
		}
		if members := statusOf(t, all.members[0]).Members; len(members) != 3 {
			t.Errorf("got the members %v, want all three", members)
		}
		all.p[1].Disk.Heal() // one voter with room is enough
		must(t, all.members[1].Delete(patient(t)))
		all.p[0].Disk.Heal()
		all.p[2].Disk.Heal()
		time.Sleep(20 * time.Second)
		all.expectDeleted(0, 1, 2)
	})
}

func TestAMemberThatFailsDuringItsDeletionHasMetrics(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		metrics := withMetrics(t, p[2])
		all := newWardOf(t, p, nil)
		p[2].Disk.SetSize(1)
		must(t, all.members[0].Delete(patient(t)))
		time.Sleep(time.Second)
		const stopped = "group=sum,kind=STOPPED,member=3"
		if got := metrics("raftactor.problem"); got[stopped] != 1 {
			t.Errorf("got %v after %v, want %s", got, all.members[2].Err(), stopped)
		}
		p[2].Disk.Heal()
		time.Sleep(20 * time.Second)
		all.expectDeleted(2)
		if got := metrics("raftactor.problem"); got[stopped] != 0 {
			t.Errorf("got %v, want no failure after the deletion", got)
		}
	})
}

// Member 2 has not failed. Members 3, 4 and 5 are cut off, and a restart would bring them back.
func TestAHealthyMemberOfAFailedGroupCountsTheTombstones(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, pause := range []time.Duration{0, 20 * time.Second} {
		t.Run(pause.String(), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				all := newWardOf(t, w.Processes(5), panicsAt(0, 2, 3, 4))
				all.infect()
				all.interruptDeletion()
				for _, p := range all.p[2:] {
					p.Cut(all.p[0], all.p[1])
				}
				time.Sleep(pause)
				for range 2 {
					if err := all.members[1].Delete(patient(t)); !errors.Is(err, raft.ErrUnknown) {
						t.Errorf("got %v, want ErrUnknown", err)
					}
				}
			})
		})
	}
}

func TestEachMemberRepeatsADeletionAfterThePortsHaveClosed(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		members := openSum(t, w.Processes(3)...)
		add(t, members[0], 1)
		must(t, members[1].Delete(patient(t)))
		time.Sleep(time.Second)
		for _, v := range members {
			must(t, v.Delete(patient(t)))
			if err := v.Err(); !errors.Is(err, raftactor.ErrDeleted) {
				t.Errorf("got %v, want ErrDeleted", err)
			}
		}
	})
}

// The simulated processes share the program's variables, as the stores of one process do.
func TestATombstoneThatWaitsForItsDiskHoldsUpNoOtherStore(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		members, namesake := openSum(t, p...), openSum(t, w.Founder())[0]
		time.Sleep(time.Second)
		p[2].Disk.Fill(0) // so the tombstone needs a sync of the store
		p[2].Disk.SetSyncTime(simtest.Forever)
		defer p[2].Disk.Heal()
		must(t, members[0].Delete(patient(t)))
		time.Sleep(20 * time.Second)
		must(t, namesake.Delete(patient(t)))
	})
}
