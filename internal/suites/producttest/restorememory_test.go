package producttest

import (
	"context"
	"encoding/json"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// A largeTotal is too large to share its place in the heap with other values.
type largeTotal struct {
	Total   int
	Padding [8]int
}

func addToLarge(s *largeTotal, n int) (int, error) {
	s.Total += n
	return s.Total, nil
}

// A restoreCodec calls a function before it decodes a state.
type restoreCodec struct{ onState func(*largeTotal) }

func (restoreCodec) Marshal(v any) ([]byte, error) { return json.Marshal(v) }

func (c restoreCodec) Unmarshal(data []byte, v any) error {
	if s, ok := v.(*largeTotal); ok && c.onState != nil {
		c.onState(s)
	}
	return json.Unmarshal(data, v)
}

func TestOnlyLocalReadsKeepTheOldStateWhileASnapshotIsRestored(t *testing.T) {
	for name, readsLocally := range map[string]bool{"at a start": false, "after a local read": true} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				open := func(k int, c restoreCodec) *raftactor.Value[largeTotal, int, int] {
					o := p[k].Options
					o.Codec, o.Limits = c, raft.Limits{RetainEntries: -1}
					o.DeterministicCodec = true // so that no hash decodes a state
					v, err := raftactor.Open(p[k].System, "sum", o, addToLarge)
					must(t, err)
					t.Cleanup(func() { v.Close(context.Background()) })
					return v
				}
				addAndCompact := func(members ...*raftactor.Value[largeTotal, int, int]) {
					for _, v := range members {
						_, err := v.Propose(patient(t), 1)
						must(t, err)
						must(t, v.Snapshot(patient(t)))
					}
				}
				a, b, c := open(0, restoreCodec{}), open(1, restoreCodec{}), open(2, restoreCodec{})
				addAndCompact(c)
				must(t, c.Close(patient(t)))
				addAndCompact(a, b)

				var own weak.Pointer[largeTotal]
				var restores, statesKept atomic.Int64
				p[2].Silence()
				c = open(2, restoreCodec{func(s *largeTotal) {
					if restores.Add(1) == 1 {
						own = weak.Make(s)
					} else if runtime.GC(); own.Value() != nil {
						statesKept.Add(1)
					}
				}})
				time.Sleep(5 * time.Second) // less than until a trial decodes a state
				if readsLocally {
					_, err := c.ReadLocal(patient(t), 0, func(*largeTotal) {})
					must(t, err)
				}
				p[2].Heal()
				var total int
				must(t, c.Read(patient(t), func(s *largeTotal) { total = s.Total }))
				if total != 3 || restores.Load() != 2 || (statesKept.Load() == 1) != readsLocally {
					t.Errorf("got the total %d after %d restores, of which %d kept the old state", total,
						restores.Load(), statesKept.Load())
				}
			})
		})
	}
}
