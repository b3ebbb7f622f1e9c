package feedtest

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// settings prepare a process whose histories have files, none, or only a few.
var settings = map[string]func(*simtest.Process){
	"files":        func(*simtest.Process) {},
	"no files":     func(p *simtest.Process) { p.Options.HistoryBytes = -1 },
	"small volume": onSmallVolume,
}

func heapBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// An inflater's result has the size that its command names.
type inflater = raftactor.Value[int, int, []byte]

func inflate(_ *int, bytes int) ([]byte, error) { return make([]byte, bytes), nil }

// rawBytes encodes results without the cost of JSON.
type rawBytes struct{}

func (rawBytes) Marshal(v any) ([]byte, error) {
	if data, ok := v.(*[]byte); ok {
		return *data, nil
	}
	return json.Marshal(v)
}

func (rawBytes) Unmarshal(data []byte, v any) error {
	if into, ok := v.(*[]byte); ok {
		*into = data
		return nil
	}
	return json.Unmarshal(data, v)
}

func openInflater(t *testing.T, p *simtest.Process, name string) *inflater {
	p.Options.Codec = rawBytes{}
	v := must(raftactor.Open(p.System, name, p.Options, inflate))(t)
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

// Together, the results of each round exceed the budget of 64 MiB. Those for a single client exceed
// the queue of its connection instead, so that the member has to send some of them again.
func TestSubscribersThatKeepUpGetTheLargestResultsOfSeveralGroups(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, prepare := range settings {
		for place, c := range map[string]struct {
			groups, bytes, clients int
		}{
			"member":     {groups: 3, bytes: 33 << 20},
			"clients":    {groups: 18, bytes: 4_128_000, clients: 18},
			"one client": {groups: 15, bytes: 4_128_000, clients: 1},
		} {
			t.Run(name+"/"+place, func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					p, clients := w.Founder(), w.Processes(c.clients)
					prepare(p)
					var groups sync.WaitGroup
					for k := range c.groups {
						member := openInflater(t, p, fmt.Sprint("g", k))
						follower := member
						if c.clients > 0 {
							system := clients[k%c.clients].System
							follower = must(raftactor.Connect(system, member.Name(), p.Address,
								raftactor.Options{Insecure: true, Codec: rawBytes{}}, inflate))(t)
							defer follower.Close(context.Background())
						}
						groups.Go(func() { keepUp(t, member, follower, c.bytes) })
					}
					groups.Wait()
				})
			})
		}
	}
}

// keepUp proposes a command with a large result and one with a small result, whenever the follower
// has all earlier results. It is still busy with the last of these while the member applies them.
func keepUp(t *testing.T, member, follower *inflater, bytes int) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	sizes := []int{1, bytes, 1, bytes, 1}
	member.Submit(ctx, sizes[0])
	for r, err := range follower.Follow(ctx, "") {
		if err != nil || len(r.Result) != sizes[0] {
			t.Errorf("got %d bytes and %v, want %d bytes", len(r.Result), err, sizes[0])
			return
		}
		if sizes = sizes[1:]; len(sizes) == 0 {
			return
		}
		if sizes[0] == bytes {
			time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute))) // all at once
			member.Submit(ctx, bytes)
			member.Submit(ctx, 1)
			time.Sleep(time.Millisecond)
		}
	}
}

func TestAFrozenSubscriberHoldsBoundedMemory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, prepare := range settings {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Founder()
				prepare(p)
				v, before := openInflater(t, p, "g"), heapBytes()
				must(v.Propose(t.Context(), 1))(t)
				for _, err := range v.Follow(t.Context(), "") {
					check(t, err)
					for range 1000 {
						must(v.Propose(t.Context(), 250_000))(t)
						time.Sleep(time.Millisecond)
					}
					if got := heapBytes() - before; got > 80<<20 {
						t.Errorf("got %d MiB after results of 250 MB, want about the budget",
							got>>20)
					}
					break
				}
			})
		})
	}
}

func TestReadingAHistoryLeavesNothingInMemory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		v, before := openInflater(t, w.Founder(), "g"), heapBytes()
		left := 1000
		for range left {
			must(v.Propose(t.Context(), 100_000))(t)
			time.Sleep(time.Millisecond)
		}
		for _, err := range v.Follow(t.Context(), "") {
			check(t, err)
			if left--; left == 0 {
				if got := heapBytes() - before; got > 16<<20 {
					t.Errorf("got %d MiB with a history of 100 MB", got>>20)
				}
				break
			}
		}
	})
}
