package producttest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// viewTime is how long the states of this file need to write a snapshot.
const viewTime = 20 * time.Millisecond

// A waitingMachine has a view that waits, as for a database.
type waitingMachine struct{ exiting }

func (m waitingMachine) Snapshot() (raft.View, error) { return m, nil }

func (waitingMachine) WriteTo(io.Writer) (int64, error) {
	time.Sleep(viewTime)
	return 0, nil
}

// A slowText takes viewTime to encode.
type slowText string

func (slowText) MarshalJSON() ([]byte, error) {
	time.Sleep(viewTime)
	return []byte(`""`), nil
}

// timeSnapshots opens many more groups than there are processors, and returns how long they need if
// all take a snapshot at once. open returns the function that takes a group's snapshot.
func timeSnapshots(t *testing.T, open func(group string) (snapshot func() error)) time.Duration {
	var snapshots []func() error
	for k := range 8 * runtime.GOMAXPROCS(0) {
		snapshots = append(snapshots, open(fmt.Sprint("g", k)))
	}
	start := time.Now()
	var all sync.WaitGroup
	for _, snapshot := range snapshots {
		all.Go(func() {
			if err := snapshot(); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	return time.Since(start)
}

func TestTheSnapshotsOfAProgramsOwnMachinesWaitSideBySide(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		took := timeSnapshots(t, func(group string) func() error {
			pid, err := raft.Spawn(system.Root, raft.Config{
				Group: group, ID: 1, Members: []raft.Member{{ID: 1}},
				Store: raft.NewMemoryStore(), Transport: raft.NewMemoryTransport(),
			}, func() raft.Machine { return waitingMachine{} })
			must(t, err)
			client := raft.NewClient(system, pid)
			t.Cleanup(func() {
				client.Close()
				system.Root.Stop(pid)
				time.Sleep(time.Second)
			})
			_, err = client.Propose(patient(t), nil)
			must(t, err)
			return func() error {
				_, err := client.TakeSnapshot(patient(t), pid)
				return err
			}
		})
		if took >= 2*viewTime {
			t.Errorf("they took %v, want about %v", took, viewTime)
		}
	})
}

func TestTheSnapshotsOfValuesTakeTurns(t *testing.T) {
	type texts = raftactor.Map[int, slowText]
	add := func(s *texts, key int) (int, error) {
		s.Set(key, "")
		return s.Len(), nil
	}
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		took := timeSnapshots(t, func(group string) func() error {
			v, err := raftactor.Open(system, group, raftactor.Options{}, add)
			must(t, err)
			t.Cleanup(func() { must(t, v.Close(context.Background())) })
			_, err = v.Propose(patient(t), 1)
			must(t, err)
			return func() error { return v.Snapshot(patient(t)) }
		})
		if took < 4*viewTime {
			t.Errorf("they took %v, want four turns of %v", took, viewTime)
		}
	})
}

// A waitingCodec waits while it decodes, as for a service that has its keys.
type waitingCodec struct{}

func (waitingCodec) Marshal(v any) ([]byte, error) { return json.Marshal(v) }

func (waitingCodec) Unmarshal(data []byte, v any) error {
	time.Sleep(viewTime)
	return json.Unmarshal(data, v)
}

func TestTheSnapshotsOfAProgramsOwnCodecWaitSideBySide(t *testing.T) {
	withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
		took := timeSnapshots(t, func(group string) func() error {
			v, err := raftactor.Open(system, group, raftactor.Options{Codec: waitingCodec{}}, addUp)
			must(t, err)
			t.Cleanup(func() { must(t, v.Close(context.Background())) })
			_, err = v.Propose(patient(t), 1)
			must(t, err)
			return func() error { return v.Snapshot(patient(t)) }
		})
		if took >= 2*viewTime {
			t.Errorf("they took %v, want about %v", took, viewTime)
		}
	})
}
