package feedtest

import (
	"archive/zip"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// An account is the value that has written 32080006/history.zip.
type account = raftactor.Value[int, deposit, int]

type deposit struct {
	Amount int
	Note   string
}

func credit(balance *int, d deposit) (int, error) {
	if *balance+d.Amount < 0 {
		return 0, errors.New("overdrawn")
	}
	*balance += d.Amount
	return *balance, nil
}

// A savedRecord is a record as the subscriber of the golden account has stored it.
type savedRecord struct {
	Cursor  string
	Index   uint64
	Time    time.Time
	Command deposit
	Result  int
	Err     string
}

// The history files have the first goldenInFiles records, and the log has the others.
const goldenInFiles, goldenInLog = 7, 3

func TestEachGoldenCursorResumesWithAllLaterRecords(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		saved := unpackGoldenHistory(t, p)
		member := must(raftactor.Open(p.System, "account", p.Options, credit))(t)
		defer member.Close(context.Background())
		client := must(raftactor.Connect(w.System(), "account", p.Address,
			raftactor.Options{Insecure: true}, credit))(t)
		defer client.Close(context.Background())

		for _, v := range []*account{member, client} {
			expectRecords(t, v, "", saved)
			for k, r := range saved[:len(saved)-1] {
				expectRecords(t, v, r.Cursor, saved[k+1:])
			}
		}
		last, next := saved[len(saved)-1], deposit{1, "after the upgrade"}
		must(client.Propose(t.Context(), next))(t)
		got, err := readRecords(t, client, last.Cursor, 1)
		if err != nil || got[0].Command != next || got[0].Result != last.Result+1 {
			t.Errorf("after the last cursor: got %v and %v, want the new command", got, err)
		}
	})
}

// This control shows that the test above reads the files.
func TestOnlyTheGoldenHistoryFilesHaveTheOlderRecords(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(1)[0]
		saved := unpackGoldenHistory(t, p)
		check(t, os.RemoveAll(filepath.Join(p.Options.Dir, "history")))
		v := must(raftactor.Open(p.System, "account", p.Options, credit))(t)
		defer v.Close(context.Background())
		for _, r := range saved[:goldenInFiles-1] {
			if got, err := readRecords(t, v, r.Cursor, 1); !errors.Is(err, raft.ErrCompacted) {
				t.Errorf("after %s: got %v and %v, want a gap", r.Cursor, got, err)
			}
		}
		expectRecords(t, v, saved[goldenInFiles-1].Cursor, saved[goldenInFiles:])
	})
}

// unpackGoldenHistory gives a process the golden store, and returns its subscriber's records.
func unpackGoldenHistory(t *testing.T, p *simtest.Process) (saved []savedRecord) {
	archive := must(zip.OpenReader("../../../persist/testdata/32080006/history.zip"))(t)
	defer archive.Close()
	dir := t.TempDir()
	check(t, os.CopyFS(dir, archive))
	p.Options.Dir = filepath.Join(dir, "store")
	check(t, json.Unmarshal(must(os.ReadFile(filepath.Join(dir, "records.json")))(t), &saved))
	if len(saved) != goldenInFiles+goldenInLog {
		t.Fatalf("got %d records, want %d", len(saved), goldenInFiles+goldenInLog)
	}
	time.Sleep(time.Minute) // the store has later times than the start of the simulation
	return saved
}

func expectRecords(t *testing.T, v *account, cursor string, want []savedRecord) {
	t.Helper()
	got, err := readRecords(t, v, cursor, len(want))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("after %q: got %v and\n%v\nwant\n%v", cursor, err, got, want)
	}
}

// readRecords returns the next count records after a cursor, or fewer with an error.
func readRecords(t *testing.T, v *account, cursor string, count int) (all []savedRecord, _ error) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for r, err := range v.Follow(ctx, cursor) {
		if err != nil {
			return all, err
		}
		s := savedRecord{r.Cursor, r.Index, r.Time.UTC(), must(r.Command())(t), r.Result, ""}
		if r.Err != nil {
			s.Err = r.Err.Error()
		}
		if all = append(all, s); len(all) == count {
			break
		}
	}
	return all, nil
}
