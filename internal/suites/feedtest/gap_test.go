package feedtest

import (
	"context"
	"errors"
	"iter"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// Only these causes of a gap come with advice about HistoryBytes.
const (
	evicted  = "has evicted the command: Options.HistoryBytes"
	inMemory = "unless Options.HistoryBytes is negative"
)

// expectCause requires that the first member and the client report a gap with a cause.
func (f *fleet) expectCause(cursor, cause string) {
	f.t.Helper()
	for _, v := range []*counter{f.members[0], f.client} {
		for _, err := range v.Follow(f.within(10*time.Minute), cursor) {
			checkCause(f.t, err, cause)
			break
		}
	}
}

func checkCause(t *testing.T, err error, cause string) {
	t.Helper()
	if !errors.Is(err, raft.ErrCompacted) || !strings.Contains(err.Error(), cause) ||
		strings.Contains(err.Error(), "HistoryBytes") != strings.Contains(cause, "HistoryBytes") {
		t.Errorf("got %v, want a gap with %q, and no other advice", err, cause)
	}
}

// restartFromSnapshot restarts a sole member, which then replays no command.
func (f *fleet) restartFromSnapshot() {
	f.snapshot(0)
	f.stop(0)
	f.start(0)
	f.await(0)
}

func importing(index raft.Index) func(*simtest.Process) {
	return func(p *simtest.Process) {
		p.Options.Import = raftactor.NewImport(func(*int) (raft.Index, error) { return index, nil })
	}
}

func TestAGapNamesTheImport(t *testing.T) {
	for _, index := range []raft.Index{0, 5000, 1 << 50} {
		run(t, 1, importing(index), func(_ *testing.T, f *fleet) {
			f.expectCause("", "began with imported data")
		})
	}
	run(t, 1, importing(0), func(_ *testing.T, f *fleet) {
		f.restartFromSnapshot()
		f.expectCause("", "began with imported data")
	})
}

func TestAGapNamesTheRestoreOrTheRecovery(t *testing.T) {
	const jumped = "restored from a backup or recovered"
	// A recovery keeps the history, which the restart has emptied.
	firstCause := map[string]string{"restore": jumped, "recovery": inMemory}
	for name, rescue := range replacements {
		t.Run(name, func(t *testing.T) {
			run(t, 1, settings["no files"], func(t *testing.T, f *fleet) {
				next, stop := iter.Pull2(f.client.Follow(f.within(time.Hour), ""))
				defer stop()
				_, err, _ := next()
				check(t, err)
				f.snapshot(0)
				backup := f.backUp()
				f.propose(3, 1)
				for range 3 {
					next()
				}
				f.stop(0)
				rescue(f, f.processes[0].Options.Dir, backup)
				f.start(0)
				_, err, _ = next()
				checkCause(t, err, "recovered")
				f.propose(1, 1)
				f.expectCause("", firstCause[name])
				f.restartFromSnapshot()
				f.expectCause("", jumped)
			})
		})
	}
}

func TestAGapNamesTheEviction(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 1, onSmallVolume, func(_ *testing.T, f *fleet) {
		f.write(8)
		f.expectCause("", evicted)
	})
}

func TestAGapNamesTheRestartOfAHistoryInMemory(t *testing.T) {
	run(t, 1, settings["no files"], func(_ *testing.T, f *fleet) {
		f.restartFromSnapshot()
		f.expectCause("", inMemory)
	})
}

func TestAGapNamesTheSnapshotFromTheLeader(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		_, cursor := f.present()
		f.await(0)
		f.stop(0)
		f.propose(100, 1)
		f.snapshot(1, 2)
		f.start(0)
		f.await(0)
		f.stop(1)
		f.stop(2)
		check(t, f.client.Close(context.Background()))
		f.client = f.members[0] // without a leader, only the member can subscribe
		f.expectCause(cursor, "snapshot from the leader")
	})
}
