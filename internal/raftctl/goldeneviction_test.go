package raftctl

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// A sale is a command of the group "till" in evicted.zip. The state is the list of their numbers.
type sale struct{ Number, ReceiptBytes int }

type till = raftactor.Value[[]int, sale, string]

// The snapshot and the backup have the first sales, and the log has all of them.
const goldenSalesOfBackup, goldenSales = 10, 40

func openTill(t *testing.T, system *actor.ActorSystem, o raftactor.Options) *till {
	t.Helper()
	v, err := raftactor.Open(system, "till", o, func(numbers *[]int, s sale) (string, error) {
		*numbers = append(*numbers, s.Number)
		return strings.Repeat("x", s.ReceiptBytes), nil
	})
	must(t, err)
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

func expectSales(t *testing.T, v *till, count int) {
	t.Helper()
	var got, want []int
	for number := range count {
		want = append(want, number)
	}
	must(t, v.Read(withDeadline(t), func(numbers *[]int) { got = slices.Clone(*numbers) }))
	if !slices.Equal(got, want) {
		t.Errorf("got the sales %v, want %v", got, want)
	}
}

// The receipts have evicted the client's session, so the log has some sales twice. Only the rule of
// release 0.5 shows that their first attempts had no effect.
func TestTheGoldenLogWithAnEvictionKeepsItsEffect(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Dir: unpackGolden(t, "bfb7623/evicted.zip", "store")}
		expectOutput(t, exitOK, "sound", "wal", "verify", o.Dir)
		if attempts := countEntries(t, o.Dir, "ReceiptBytes"); attempts <= goldenSales {
			t.Fatalf("got %d attempts, want more than %d", attempts, goldenSales)
		}
		for count := goldenSales; count < goldenSales+2; count++ {
			v := openTill(t, newSystem(), o)
			expectSales(t, v, count)
			_, err := v.Propose(withDeadline(t), sale{Number: count})
			must(t, err)
			must(t, v.Close(withDeadline(t)))
		}
	})
}

// A client may keep its session for months, so the leader does not wait for one to open another.
func TestTheLeaderEndsTheGoldenRuleOfEvictionWithOneEntry(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Dir: unpackGolden(t, "bfb7623/evicted.zip", "store")}
		before := countEntries(t, o.Dir, "")
		for range 2 {
			v := openTill(t, newSystem(), o)
			time.Sleep(time.Minute)
			must(t, v.Close(withDeadline(t)))
		}
		if got := countEntries(t, o.Dir, "") - before; got != 1 {
			t.Errorf("got %d new entries, want 1", got)
		}
	})
}

// countEntries counts the commands and the openings of sessions that contain a text.
func countEntries(t *testing.T, dir, text string) (count int) {
	t.Helper()
	_, err := persist.Dump(dir, func(r *persist.RecordInfo) error {
		if r.Entry.Kind == node.EntryCommand && strings.Contains(string(r.Entry.Data), text) {
			count++
		}
		return nil
	})
	must(t, err)
	return count
}

func TestTheGoldenBackupBeforeAnEvictionIsRestoredWhole(t *testing.T) {
	simulate(t, func(t *testing.T) {
		backup, dir := unpackGolden(t, "bfb7623/evicted.zip", ".")+"/backup", t.TempDir()
		expectOutput(t, exitOK, "as of index", "restore", backup, dir)
		expectSales(t, openTill(t, newSystem(), raftactor.Options{Dir: dir}), goldenSalesOfBackup)
	})
}
