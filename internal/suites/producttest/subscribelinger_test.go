package producttest

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A blob has the size that its last command has asked for, in MiB. It is also the result.
type (
	blob      []byte
	blobValue = raftactor.Value[blob, uint8, blob]
)

func resize(b *blob, mebibytes uint8) (blob, error) {
	*b = make(blob, int(mebibytes)<<20)
	return *b, nil
}

// blobCodec saves the time for encoding.
type blobCodec struct{}

func (blobCodec) Marshal(v any) ([]byte, error) {
	if b, ok := v.(*blob); ok {
		return *b, nil
	}
	return []byte{*v.(*uint8)}, nil
}

func (blobCodec) Unmarshal(data []byte, v any) error {
	if b, ok := v.(*blob); ok {
		*b = bytes.Clone(data)
	} else {
		*v.(*uint8) = data[0]
	}
	return nil
}

// openBlobs returns the members of two groups in one process.
func openBlobs(t *testing.T, p *simtest.Process) (values []*blobValue) {
	p.Options.Codec = blobCodec{}
	for k := range 2 {
		v, err := raftactor.Open(p.System, fmt.Sprint("blob", k), p.Options, resize)
		must(t, err)
		t.Cleanup(func() { v.Close(t.Context()) })
		resizeAll(t, 0, v)
		values = append(values, v)
	}
	return values
}

func resizeAll(t *testing.T, mebibytes uint8, values ...*blobValue) {
	t.Helper()
	for _, v := range values {
		_, err := v.Propose(patient(t), mebibytes)
		must(t, err)
	}
}

// expectResumed wants so many of the values to resume after their indices.
func expectResumed(t *testing.T, w *simtest.World, values []*blobValue, after []uint64, want int) {
	t.Helper()
	got := 0
	for k, v := range values {
		p := newProbe(w.System())
		p.do(func(ctx actor.Context) { v.SubscribeAfter(ctx, after[k]) })
		if _, isEnd := nextOf[any](t, p.got).(*raftactor.SubscriptionEnded); !isEnd {
			got++
		}
	}
	if got != want {
		t.Errorf("%d subscriptions have resumed, want %d", got, want)
	}
}

func TestEndedSubscriptionsShareTheirMemoryUnlessTheirActorsRestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		end  func(ctx actor.Context, stop func())
		want int
	}{
		"ended":     {func(_ actor.Context, stop func()) { stop() }, 1},
		"stopped":   {func(ctx actor.Context, _ func()) { ctx.Stop(ctx.Self()) }, 1},
		"restarted": {func(actor.Context, func()) { panic("the database is away") }, 2},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				values := openBlobs(t, w.Processes(1)[0])
				after := []uint64{values[0].WriteIndex(), values[1].WriteIndex()}
				for _, v := range values {
					p := newProbe(w.System())
					p.do(func(ctx actor.Context) {
						stop := v.Subscribe(ctx)
						v.AskRead(ctx, func(*blob, error) { c.end(ctx, stop) })
					})
				}
				time.Sleep(100 * time.Millisecond)
				resizeAll(t, 33, values...)
				expectResumed(t, w, values, after, c.want)
			})
		})
	}
}

func TestTheUnusedCopiesOfClientsShareTheirMemory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, sizes := range map[string][]uint8{"two": {33, 33}, "a huge one": {65}} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) { expectOneCopyKept(t, w, sizes) })
		})
	}
}

// expectOneCopyKept stops the subscribers of clients whose states have the given sizes.
func expectOneCopyKept(t *testing.T, w *simtest.World, mebibytes []uint8) {
	p, system := w.Processes(1)[0], w.System()
	members := openBlobs(t, p)[:len(mebibytes)]
	var clients []*blobValue
	var after []uint64
	for k, member := range members {
		o := raftactor.Options{Insecure: true, Codec: blobCodec{}}
		v, err := raftactor.Connect(system, member.Name(), p.Address, o, resize)
		must(t, err)
		defer v.Close(t.Context())
		subscriber := newProbe(system)
		subscriber.do(func(ctx actor.Context) { v.Subscribe(ctx) })
		time.Sleep(time.Second)
		resizeAll(t, mebibytes[k], member)
		clients, after = append(clients, v), append(after, member.WriteIndex())
		nextOf[any](t, subscriber.got)
		system.Root.Stop(subscriber.pid)
	}
	time.Sleep(5 * time.Second)
	resizeAll(t, 0, members...)
	expectResumed(t, w, clients, after, 1)
}

// An unused copy of the state is replaced by the next subscription's. Nothing may then keep the
// actor that has owned it, because no budget counts that actor's memory.
func TestAClientFreesItsStoppedSubscribers(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, system := w.Processes(1)[0], w.System()
		member := closing(t)(raftactor.Open(p.System, "sum", p.Options, addUp))
		add(t, member, 1)
		client := connectSum(t, w, p)
		var states []weak.Pointer[[64]byte]
		for range 40 {
			state := new([64]byte)
			states = append(states, weak.Make(state))
			pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					state[0]++
					client.Subscribe(ctx)
				}
			}))
			time.Sleep(500 * time.Millisecond)
			must(t, system.Root.StopFuture(pid).Wait())
		}
		time.Sleep(10 * time.Second)
		runtime.GC()
		kept := slices.DeleteFunc(states, func(s weak.Pointer[[64]byte]) bool {
			return s.Value() == nil
		})
		if len(kept) > 1 {
			t.Errorf("got %d stopped actors in memory, want only the owner of the copy", len(kept))
		}
	})
}
