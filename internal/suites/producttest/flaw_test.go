package producttest

import (
	"context"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// dailySales has a flaw while it has a day in shopZone, which a restored map would not find.
type dailySales map[time.Time]int

var shopZone = time.FixedZone("CET", 3600)

func sellOnADay(sales *dailySales, isZoned bool) (int, error) {
	day := time.Date(2027, 3, 26, 0, 0, 0, 0, time.UTC)
	if isZoned {
		day = day.In(shopZone)
	}
	*sales = dailySales{day: (*sales)[day] + 1}
	return (*sales)[day], nil
}

func openSales(t *testing.T, p *simtest.Process) *raftactor.Value[dailySales, bool, int] {
	v, err := raftactor.Open(p.System, "sales", p.Options, sellOnADay)
	must(t, err)
	t.Cleanup(func() { v.Close(context.Background()) })
	return v
}

func TestAFlawFailsTheSnapshotsOfANewGroup(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		for range 2 { // the second run restores the snapshot of the first
			v := openSales(t, p)
			propose(t, v, true)
			if err := v.Snapshot(t.Context()); err == nil || !strings.Contains(err.Error(), "call UTC") {
				t.Errorf("got %v, want the remedy for the key", err)
			}
			propose(t, v, false)
			must(t, v.Snapshot(t.Context()))
			must(t, v.Close(t.Context()))
		}
	})
}

func TestAFlawOfInheritedDataIsOnlyAProblem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Founder()
		p.Options.Import = raftactor.NewImport(func(*dailySales) (raft.Index, error) { return 0, nil })
		for range 2 {
			v := openSales(t, p)
			for _, isZoned := range []bool{true, false} {
				propose(t, v, isZoned)
				must(t, v.Snapshot(t.Context()))
				time.Sleep(time.Second)
				if s := statusOf(t, v); reports(raft.Problem_SNAPSHOT_FAILED)(s) != isZoned {
					t.Errorf("got %v, want SNAPSHOT_FAILED: %t", s.Problems, isZoned)
				}
			}
			must(t, v.Close(t.Context()))
		}
	})
}
