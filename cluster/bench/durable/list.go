package main

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
)

// measureLists has the client list a tenth of the grains, and then all of them.
func measureLists(f *fleet) {
	for _, count := range []int{*listed / 10, *listed} {
		f.open(count)
		var grains int
		var took time.Duration
		var peak uint64
		result := f.underLoad(func() {
			began := time.Now()
			for _, err := range raftcluster.Grains[wrapperspb.Int64Value](
				context.Background(), f.provider, durableKind) {
				check(err)
				if grains++; grains%(count/10) == 0 {
					peak = max(peak, liveHeap())
				}
			}
			took = time.Since(began)
		})
		if grains < count {
			panic("the list is incomplete")
		}
		fmt.Printf("| a list of %s grains: time; the client's largest live heap | "+
			"%.1f s; %.1f MB |\n", grouped(count), took.Seconds(), float64(peak)/1e6)
		result.print("meanwhile")
	}
}

// open adds grains until the cluster has about so many.
func (f *fleet) open(count int) {
	total := func() (grains, waiting int64) {
		for _, p := range f.provider.Status(context.Background()).Partitions {
			grains, waiting = grains+p.Grains, waiting+p.Waiting
		}
		return grains, waiting
	}
	for grains, _ := total(); grains < int64(count); grains += grainsPerOpener {
		must(f.client.Request("opener", durableKind,
			wrapperspb.String(fmt.Sprint("listed-", grains))))
		await("the new grains", func() bool {
			_, waiting := total()
			return waiting < 20*grainsPerOpener
		})
	}
	await("all grains", func() bool {
		grains, _ := total()
		return grains >= int64(count)
	})
}

func liveHeap() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
