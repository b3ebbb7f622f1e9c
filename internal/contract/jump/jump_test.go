package jump

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/node"
)

func TestTarget(t *testing.T) {
	now := time.Date(2027, 1, 8, 0, 0, 0, 0, time.UTC)
	clock, recent := node.Index(now.UnixMicro()), now.Add(-time.Second).UnixNano()
	future := now.Add(time.Hour).UnixNano()
	for name, c := range map[string]struct {
		last     node.Index
		lastTime int64
		now      time.Time
		want     node.Index
	}{
		"a first jump":            {25, recent, now, clock},
		"data without a time":     {25, 0, now, clock},
		"data from the future":    {25, future, now, clock},
		"just after a jump":       {clock - 100, recent, now, clock},
		"a clock that went back":  {clock + 5, future, now, clock + 5 + 1<<32},
		"a high import":           {1 << 52, recent, now, 1<<52 + 1<<32 + 1e6},
		"a high import, no time":  {1 << 52, 0, now, 1<<52 + 1<<32},
		"a clock that is not set": {25, recent, time.Unix(60, 0), 25 + 1<<32},
		"a clock in 2260":         {25, recent, now.AddDate(233, 0, 0), 25 + 1<<32},
	} {
		if got := Target(c.last, c.lastTime, c.now); got != c.want || got >= 1<<53 {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestARecordSharesTheMemo(t *testing.T) {
	want := Record{From: 9, To: 1 << 50, IdleFrom: 7, Predecessor: node.Voters(1, 2)}
	const other = "\x01the record of the replay"
	memo := append(want.Encode(), other...)
	if _, rest := Split(memo); string(rest) != other || !reflect.DeepEqual(Decode(memo), want) {
		t.Errorf("got %+v and %q, want %+v and %q", Decode(memo), rest, want, other)
	}
	for _, memo := range [][]byte{nil, []byte(other + other), memo[:30]} {
		if record, rest := Split(memo); record != nil || len(rest) != len(memo) ||
			Decode(memo).To != 0 {
			t.Errorf("got a record in %q", memo)
		}
	}
}

func TestARecordKeepsOnlyTheIDOfAHugePredecessor(t *testing.T) {
	r := Record{To: 1 << 50, Predecessor: node.Voters(1)}
	r.Predecessor.Group, r.Predecessor.Members[0].Address = 77, strings.Repeat("a", 70_000)
	if got := Decode(r.Encode()); got.To != r.To || got.Predecessor.Group != 77 {
		t.Errorf("got %+v, want the jump and the id 77", got)
	}
}
