package client

import (
	"context"
	"errors"
	"io"
	"reflect"
	"testing"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
)

// frugal is a machine that allocates nothing.
type frugal struct{ applied int }

func (m *frugal) Apply(machine.Command) ([]byte, error) { m.applied++; return nil, nil }
func (*frugal) Query([]byte) ([]byte, error)            { return nil, nil }
func (*frugal) Snapshot() (machine.View, error)         { return nil, errors.New("there is none") }
func (*frugal) Restore(io.Reader) error                 { return nil }

// The whole way of a proposal, through the client, the leader and two followers with their
// appliers, costs three allocations at most when 1,024 are in flight.
func TestAllocationsPerProposalOfAClient(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if raceEnabled {
		t.Skip("a checked build verifies after every step")
	}
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Scheduler.Trace = nil
	machines := map[node.ID]*frugal{}
	for _, m := range f.Founders {
		machines[m.ID] = &frugal{}
		pid, err := spawn.RaftActor(f.System.Root, f.Config(m.ID), func() machine.Machine {
			return machines[m.ID]
		})
		if err != nil {
			t.Fatal(err)
		}
		f.PIDs[m.ID] = pid
	}
	client := clientOf(f, Config{}, f.Elect())
	defer client.Close()
	const inFlight, runs = 1024, 50
	command, ended := make([]byte, 16), 0
	done := func(_ machine.Result, err error) {
		if ended++; err != nil {
			t.Error(err)
		}
	}
	run := func() {
		for range inFlight {
			if err := client.ProposeAsync(context.Background(), command, done); err != nil {
				t.Fatal(err)
			}
		}
		for f.Scheduler.Len() > 0 {
			for f.Scheduler.Len() > 0 {
				f.Scheduler.Step(0)
			}
			f.Network.Deliver()
		}
		f.Pass(2) // the followers learn of the commit
	}
	each := testing.AllocsPerRun(runs, run) / inFlight
	t.Logf("%.2f allocations per proposal", each)
	if each > 3 {
		t.Errorf("%.2f allocations per proposal, want 3 at most", each)
	}
	if ended != (runs+1)*inFlight || machines[1].applied < runs*inFlight {
		t.Errorf("%d proposals ended, and %d were applied", ended, machines[1].applied)
	}
}

// There is a request for each command in flight, and the allocator's next size class is 512 bytes.
func TestAClientRequestFitsItsSizeClass(t *testing.T) {
	if size := reflect.TypeFor[clientRequest]().Size(); size > 480 {
		t.Errorf("got %d bytes, want at most 480", size)
	}
}
