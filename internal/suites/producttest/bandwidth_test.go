package producttest

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/platform/parallel"
)

var groupBandwidth = flag.Int("group-bandwidth", 1000,
	"the bytes per second for each idle group; the default is the advice of settings.md")

// The elections of idle groups need far more bandwidth than their heartbeats. The test also logs
// the figures of bench/RESULTS.md.
func TestIdleGroupsFailOverOnANarrowLink(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	for _, count := range []int{3, 30, 250} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				var groups [][]*sumValue
				for i := range count {
					groups = append(groups, openSumsAt(t, fmt.Sprint("group", i), p...))
				}
				for _, members := range groups {
					add(t, members[0], 1)
				}
				time.Sleep(time.Minute) // the balancer has finished, and the groups are idle
				p[1].SetLink(simtest.Link{BytesPerSecond: count * *groupBandwidth})
				p[0].Kill()
				start, ctx, errs := time.Now(), patient(t), make([]error, count)
				parallel.Each(count, count, func(i int) {
					_, errs[i] = groups[i][2].Propose(ctx, 1)
				})
				for _, err := range errs {
					must(t, err)
				}
				t.Logf("all groups have written %v after the kill", time.Since(start))
			})
		})
	}
}
