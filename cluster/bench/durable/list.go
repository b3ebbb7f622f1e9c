package main

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
)

// measureLists has the client list a tenth of the grains, and then all of them.
func measureLists(c *contender) {
	for _, count := range []int{*listed / 10, *listed} {
		c.open(count)
		var grains int
		var took time.Duration
		var peak uint64
		result := c.underLoad(func() {
			began := time.Now()
			for _, err := range raftcluster.Grains[wrapperspb.Int64Value](
				context.Background(), c.client.Provider, durableKind) {
				servicetest.Check(err)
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
		printImpact("meanwhile", result)
	}
}

// open adds grains until the cluster has about so many.
func (c *contender) open(count int) {
	total := func() (grains, waiting int64) {
		for _, p := range c.client.Provider.Status(context.Background()).Partitions {
			grains, waiting = grains+p.Grains, waiting+p.Waiting
		}
		return grains, waiting
	}
	for grains, _ := total(); grains < int64(count); grains += grainsPerOpener {
		servicetest.Must(c.client.Request("opener", durableKind,
			wrapperspb.String(fmt.Sprint("listed-", grains))))
		poller.Until(c.t, "few new grains wait", func() bool {
			_, waiting := total()
			return waiting < 20*grainsPerOpener
		})
	}
	poller.Until(c.t, "all grains exist", func() bool {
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
