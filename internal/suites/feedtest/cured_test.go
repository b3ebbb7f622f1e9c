package feedtest

import (
	"context"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
)

// awaitOutvoted requires that the members' next comparison outvotes member 3.
func (f *fleet) awaitOutvoted() {
	time.Sleep(30 * time.Second)
	if _, err := total.Get(f.within(time.Minute), f.members[2], 0); err == nil {
		f.t.Fatal("member 3 is not outvoted")
	}
}

// expectRightResults follows member 3, directly and from a client, once that member serves again.
func (f *fleet) expectRightResults() {
	time.Sleep(10 * time.Minute)
	f.await(2)
	address := f.processes[2].Address
	client := must(raftactor.Connect(f.world.System(), "n", address,
		raftactor.Options{Insecure: true}, count))(f.t)
	defer client.Close(context.Background())
	for name, v := range map[string]*counter{"member 3": f.members[2], "a client": client} {
		want := 0
		for r, err := range v.Follow(f.within(time.Minute), "") {
			if want++; err != nil || r.Result != want {
				f.t.Errorf("%s: got the result %d and %v, want %d", name, r.Result, err, want)
				break
			} else if want == f.sent {
				break
			}
		}
	}
}

func TestAMemberWhoseStateAgreesAgainServesNoWrongResults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.deviate(func(n *int, command string) (int, error) {
			*n += 1 + map[string]int{"xx": 1000, "xxx": -1000}[command]
			return *n, nil
		})
		f.propose(1, 2)
		f.awaitOutvoted()
		f.propose(1, 3) // like the deletion of the wrong key
		f.expectRightResults()
	})
}

func TestAMemberThatASnapshotHasCuredServesNoWrongResults(t *testing.T) {
	sampletest.SkipIfQuick(t)
	run(t, 3, nil, func(t *testing.T, f *fleet) {
		f.deviate(miscount)
		f.propose(5, 10)
		f.awaitOutvoted()
		check(t, f.members[2].Snapshot(f.within(time.Minute)))
		f.stop(2)
		f.propose(100, 10)
		f.snapshot(0, 1)
		time.Sleep(5 * time.Second)
		f.start(2) // with the right program
		f.expectRightResults()
	})
}
