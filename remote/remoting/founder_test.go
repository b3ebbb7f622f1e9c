package remoting_test

import (
	"context"
	"encoding/binary"
	"strings"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/observe/raftstatus"
)

func TestTheOnlyFounderOnAnEmptyDiskBootstrapsNoSecondGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sites := newSites(t, 3)
	founder := sites[0]
	bootstrap(founder)
	if log := founder.log.String(); strings.Contains(log, "level=WARN") {
		t.Errorf("the first start has logged a warning:\n%s", log)
	}
	founder.grow(sites[1])
	founder.grow(sites[2])
	founder.stop()
	sites[1].add(2)

	founder.dir = t.TempDir()
	founder.start(foundersAt(founder)...)
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second) // a bootstrap takes up to 3 s
	defer cancel()
	if _, err := founder.client.Propose(ctx, binary.BigEndian.AppendUint64(nil, 3)); err == nil {
		t.Fatal("the founder has acknowledged a command")
	}
	if status := founder.status(); !raftstatus.Has(status, raft.Problem_INCARNATION_REJECTED) {
		t.Errorf("got the problems %v, want INCARNATION_REJECTED", status.Problems)
	}
	sites[1].replace(founder, founder.address())
	expectValues(sites, 1, 2)
}
