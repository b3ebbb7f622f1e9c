package producttest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// BenchmarkCallers calls three members on loopback, with 256 calls in flight for each processor.
func BenchmarkCallers(b *testing.B) {
	ctx := context.Background()
	closing := func(v *sumValue, err error) *sumValue {
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { v.Close(ctx) })
		return v
	}
	first := freeAddress(b)
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", first, freeAddress(b), freeAddress(b))
	var members []*sumValue
	for id := range uint64(3) {
		o := raftactor.Options{ID: id + 1, Founders: founders, Dir: b.TempDir(), Insecure: true}
		if id > 0 {
			o.Priority = raftactor.NeverLeads
		}
		members = append(members, closing(raftactor.Open(newSystem(b), "sum", o, addUp)))
	}
	// A call to a member without a leader would move all its calls to another member for a while.
	for _, v := range members {
		for ; ; time.Sleep(10 * time.Millisecond) {
			if status, err := v.Status(ctx); err != nil {
				b.Fatal(err)
			} else if raftstatus.IsReady(status) {
				break
			}
		}
	}
	client := closing(raftactor.Connect(newSystem(b), "sum", first,
		raftactor.Options{Insecure: true}, addUp))
	run := func(name string, call func(*sumValue) error) {
		b.Run(name+"/leader", func(b *testing.B) { benchmarkCalls(b, members[0], call) })
		b.Run(name+"/follower", func(b *testing.B) { benchmarkCalls(b, members[1], call) })
		b.Run(name+"/client", func(b *testing.B) { benchmarkCalls(b, client, call) })
	}
	run("Propose", func(v *sumValue) error { _, err := v.Propose(ctx, 1); return err })
	run("Get", func(v *sumValue) error { _, err := sumAfter.Get(ctx, v, 0); return err })
	run("Read", func(v *sumValue) error { return v.Read(ctx, func(*int) {}) })
}

func benchmarkCalls(b *testing.B, v *sumValue, call func(*sumValue) error) {
	b.ReportAllocs()
	b.SetParallelism(256)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if err := call(v); err != nil {
				b.Error(err)
			}
		}
	})
}
