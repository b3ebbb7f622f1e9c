package producttest

import (
	"context"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
)

// benchmarkPropose proposes to the leader of three members in memory, with 64 commands in flight for
// each processor.
func benchmarkPropose[S, C, R any](b *testing.B, apply func(*S, C) (R, error), command C) {
	ctx := context.Background()
	all, err := raftactor.OpenLocal(newSystem(b), "value", 3, raftactor.Options{}, apply)
	if err != nil {
		b.Fatal(err)
	}
	for _, v := range all {
		defer v.Close(ctx)
	}
	if _, err := all[0].Propose(ctx, command); err != nil {
		b.Fatal(err)
	}
	status, err := all[0].LeaderStatus(ctx)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	b.SetParallelism(64)
	b.ResetTimer()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if _, err := all[status.Id-1].Propose(ctx, command); err != nil {
				b.Error(err)
			}
		}
	})
	b.StopTimer()
}

func BenchmarkProposeToAValue(b *testing.B) {
	b.Run("json", func(b *testing.B) { benchmarkPropose(b, apply, transfer{"ann", "bob", 0}) })
	b.Run("protobuf", func(b *testing.B) {
		benchmarkPropose(b, func(sum *int64, add *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			*sum += add.Value
			return wrapperspb.Int64(*sum), nil
		}, wrapperspb.Int64(1))
	})
}
