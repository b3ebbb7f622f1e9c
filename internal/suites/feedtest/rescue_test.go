package feedtest

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// replacements give a stopped process new groups with the states of its old ones.
var replacements = map[string]func(f *fleet, dir, backup string){
	"restore": func(f *fleet, dir, backup string) {
		f.ctl("wal", "set-aside", dir, "--yes")
		f.ctl("restore", "--all", backup, dir)
	},
	"recovery": func(f *fleet, dir, _ string) {
		f.ctl("recover", "--all", dir, "--yes", "--force")
	},
}

func TestARepairAndHealUseTheSpaceOfTheHistory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, rescue := range map[string]func(*fleet, *raftactor.Options){
		"repair": func(f *fleet, o *raftactor.Options) { f.ctl("wal", "repair", o.Dir, "--yes") },
		"heal":   func(_ *fleet, o *raftactor.Options) { o.Heal = true },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 3, withLargeHistory, func(t *testing.T, f *fleet) {
				f.write(8)
				f.snapshot(0, 1, 2)
				f.stop(2)
				p := f.processes[2]
				snapshots := must(filepath.Glob(filepath.Join(p.Options.Dir, "snapshots",
					"*.snap")))(t)
				for _, path := range snapshots {
					corrupt(t, path, 40)
				}
				f.leaveNoSpace(2)
				p.Restart()
				rescue(f, &p.Options)
				f.start(2)
				f.await(2)
				must(os.Stat(filepath.Join(p.Options.Dir, "old-1")))(t)
				f.propose(10, 10_000)
				f.checkWhole()
			})
		})
	}
}

func TestARecoveryAndARestoreUseTheSpaceOfTheHistory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const stateBytes = 2 << 20
	for name, rescue := range replacements {
		t.Run(name, func(t *testing.T) {
			run(t, 1, withLargeHistory, func(t *testing.T, f *fleet) {
				p, large := f.processes[0], f.openLarge(0, stateBytes)
				f.write(15)
				backup := f.backUp()
				check(t, large.Close(f.within(time.Minute)))
				f.stop(0)
				if f.leaveNoSpace(0); name == "recovery" {
					p.Disk.Fill(copyBytes(t, p.Options.Dir))
				}
				p.Restart()
				rescue(f, p.Options.Dir, backup)
				f.start(0)
				f.connect()
				large = must(raftactor.Open(p.System, "large", p.Options, resize))(t)
				defer large.Close(context.Background())
				check(t, large.Read(f.within(time.Minute), func(state *string) {
					if len(*state) != stateBytes {
						t.Errorf("got a state of %d bytes, want %d", len(*state), stateBytes)
					}
				}))
				last, cursor := f.present()
				f.propose(10, 10_000)
				check(t, f.follow(f.client, cursor, last))
			})
		})
	}
}

// copyBytes returns the simulated size of the copy that a recovery keeps. The copy is made on the
// real volume, so it frees no simulated space: package persist tests that step.
func copyBytes(t *testing.T, dir string) (bytes int64) {
	for _, pattern := range []string{"*.wal", "*.end", "snapshots/*"} {
		for _, path := range must(filepath.Glob(filepath.Join(dir, pattern)))(t) {
			bytes += must(os.Stat(path))(t).Size()
		}
	}
	return bytes
}
