package session

import (
	"maps"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"example.com/raftactor/node"
)

// openByEntry applies an opening entry of this release.
func (t *Table) openByEntry(id uint64, sessionsMax, bytesMax int) {
	c, _ := Decode(EncodeOpenSession(id, sessionsMax, bytesMax))
	t.Open(&c)
}

func (t *Table) applyCommand(id CommandID, result []byte) Verdict {
	verdict, _ := t.Check(&id)
	if verdict == Apply {
		t.SetResult(&id, Result{Index: node.Index(id.Sequence), Term: 1, Data: result})
	}
	return verdict
}

func (t *Table) ids() []uint64 { return slices.Sorted(maps.Keys(t.sessions)) }

func TestAnEvictionKeepsTheRecentSessionsThatFit(t *testing.T) {
	const bytesMax, own = 1000, 99
	for name, c := range map[string]struct {
		resultBytes []int
		dropsData   bool
		want        []uint64
	}{
		"all fit":            {[]int{400, 400}, false, []uint64{1, 2}},
		"one too many":       {[]int{400, 400, 400}, false, []uint64{2, 3, own}},
		"one is too large":   {[]int{2000, 1}, false, []uint64{own}},
		"data is dropped":    {[]int{2000, 2000}, true, []uint64{1, 2}},
		"small ones are old": {[]int{1, 1, 600, 600}, false, []uint64{4, own}},
	} {
		table := Table{DropsData: c.dropsData}
		for k, bytes := range c.resultBytes {
			table.openByEntry(uint64(k+1), 10, bytesMax)
			table.applyCommand(CommandID{uint64(k + 1), 1, 1}, make([]byte, bytes))
		}
		if sessionsMax, isDue := table.Eviction(); isDue {
			table.openByEntry(own, sessionsMax, bytesMax)
		}
		if _, isDue := table.Eviction(); isDue || !slices.Equal(table.ids(), c.want) {
			t.Errorf("%s: got %v, want %v; still due: %v", name, table.ids(), c.want, isDue)
		}
	}
}

func TestTheRuleOfAnEarlierReleaseEndsWithoutAnEviction(t *testing.T) {
	var table Table
	table.Open(&Command{SessionsMax: 10, BytesMax: math.MaxInt})
	if sessionsMax, isDue := table.Eviction(); !isDue || sessionsMax != math.MaxInt {
		t.Errorf("got %d and %v, want an entry that keeps all sessions", sessionsMax, isDue)
	}
}

// One table has large results, and one has none. The third has large results and sheds none, as in
// release 0.5. It must still agree with the first when a leader of 0.5 brings its rule back.
func TestVerdictsDependOnTheLogAlone(t *testing.T) {
	data := make([]byte, BytesMaxDefault/2)
	rapid.Check(t, func(t *rapid.T) {
		var large, small, older Table
		small.DropsData = rapid.Bool().Draw(t, "drops data")
		for id := range uint64(2) {
			large.openByEntry(id+1, 10, 1000)
			small.openByEntry(id+1, 10, 1000)
			older.openByEntry(id+1, 10, math.MaxInt)
		}
		for range 30 {
			id := CommandID{Session: rapid.Uint64Range(1, 2).Draw(t, "session")}
			id.Sequence = rapid.Uint64Range(1, 12).Draw(t, "sequence")
			id.Lowest = rapid.Uint64Range(1, id.Sequence).Draw(t, "lowest")
			result := data[:len(data)/rapid.IntRange(1, 3).Draw(t, "part")]
			want := older.applyCommand(id, result)
			if large.applyCommand(id, result) != want || small.applyCommand(id, nil) != want {
				t.Fatalf("the verdicts about %v differ", id)
			}
			bytes := large.sessions[id.Session].Value.(*session).dataBytes()
			if bytes > uint64(BytesMaxDefault+len(data)) {
				t.Fatalf("session %d holds %d bytes", id.Session, bytes)
			}
		}
		opening := &Command{SessionsMax: 10, BytesMax: BytesMaxDefault}
		large.Open(opening)
		older.Open(opening)
		if !slices.Equal(large.ids(), older.ids()) || large.bytes != older.bytes {
			t.Fatalf("got the sessions %v, and with 0.5 %v", large.ids(), older.ids())
		}
	})
}
