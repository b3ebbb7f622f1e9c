package raftctl

import (
	"strings"
	"sync/atomic"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// countRecords counts the log records with a text from now on.
func countRecords(t *testing.T, text string) *atomic.Int64 {
	var count atomic.Int64
	simtest.Of(t).OnLogRecord(func(record string) {
		if strings.Contains(record, text) {
			count.Add(1)
		}
	})
	return &count
}

// joinAfterRunningAlone returns the options of a stopped voter whose directory also has the longer
// log of its own former group. The other voter is lost.
func joinAfterRunningAlone(t *testing.T) raftactor.Options {
	warnings := countRecords(t, "the data of a former member")
	first := foundList(t, raftactor.Options{Address: freeAddress(t), Dir: t.TempDir()})
	propose(t, first, "shared")
	o := raftactor.Options{Address: freeAddress(t), Dir: t.TempDir()}
	alone := foundList(t, o)
	propose(t, alone, strings.Split("a long time alone", "")...)
	must(t, alone.Snapshot(t.Context()))
	must(t, alone.Close(t.Context()))

	o.Join = first.PID().Address
	joined := openList(t, o)
	mustCtl(t, "status", "--joined", "--insecure", "--at", o.Address)
	must(t, joined.Close(t.Context()))
	must(t, first.Close(t.Context()))
	if got := warnings.Load(); got != 1 {
		t.Errorf("got %d warnings, want 1", got)
	}
	return o
}

func TestAHostThatOnceRanAloneIsRecoveredAsTheMemberThatJoined(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const plan = "with which the process has joined, and leaves the earlier member 1"
	for _, which := range []string{"--all", "--group=list"} {
		simulateAs(t, "recover"+which, func(t *testing.T) {
			o := joinAfterRunningAlone(t)
			timed(t, exitOK, plan, "recover", which, o.Dir, "--yes")
			timed(t, exitOK, "list/1 ", "wal", "ls", o.Dir)
			expectList(t, openList(t, o), "shared")
		})
		simulateAs(t, "salvage"+which, func(t *testing.T) {
			o, into := joinAfterRunningAlone(t), t.TempDir()
			timed(t, exitOK, plan, "recover", which, o.Dir, "--yes", "--into", into)
			o.Dir = into
			expectList(t, openList(t, o), "shared")
		})
	}
}
