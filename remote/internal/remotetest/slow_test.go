package remotetest

import (
	"encoding/binary"
	"flag"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
)

var slowFor = flag.Duration("slow", 5*time.Second, "duration of the test with slow links")

// Eight clients propose commands of 1 MB over links of 10 Mbit/s. The leader stays, and commits as
// much as the links can carry.
func TestLeaderSurvivesSlowLinks(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	g := startGroup(t, func(cfg *memberConfig) { cfg.Load, cfg.LoadBytes = 8, 1_000_000 })
	leader := g.leader()
	for _, p := range g.proxies {
		p.Share(proxytest.ToServer, proxytest.NewBandwidth(10_000_000/8, 200*time.Millisecond))
	}
	commands := func() uint64 {
		r, err := g.client.QueryLocal(t.Context(), nil, 0)
		check(t, err)
		return binary.BigEndian.Uint64(r.Data)
	}
	before, term := commands(), g.term(leader)
	time.Sleep(*slowFor)
	committed := float64(commands()-before) / slowFor.Seconds()
	if got := g.term(leader); got != term {
		t.Errorf("the term has changed from %d to %d", term, got)
	}
	t.Logf("%.2f commits per second", committed)
	if committed == 0 { // the speed depends on the machine
		t.Error("no commits")
	}
}
