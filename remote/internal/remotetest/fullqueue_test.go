package remotetest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

// The callers keep three times as many bytes in flight as the queue of a connection holds.
func TestGroupsCommitAtTheRateOfALinkWhoseQueueIsFull(t *testing.T) {
	const (
		bytesPerSecond, queueBytes, commandBytes = 256 << 10, 512 << 10, 16 << 10
		callers, seconds                         = 3 * queueBytes / commandBytes, 15
	)
	for _, groups := range []int{1, 3, 12} {
		t.Run(fmt.Sprint(groups), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(2)
				p[0].SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
				defer p[0].SetLink(simtest.Link{})
				leaders := spawnPairs(t, p, groups, queueBytes)
				terms := make([]uint64, groups)
				for g, leader := range leaders {
					terms[g] = termOf(t, leader, p[0], g)
				}

				ctx, cancel := context.WithTimeout(t.Context(), seconds*time.Second)
				defer cancel()
				var running sync.WaitGroup
				results := make([]atomic.Int64, groups)
				for i := range callers {
					running.Go(func() {
						for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
							_, err := leaders[i%groups].Propose(ctx, make([]byte, commandBytes))
							if err == nil {
								results[i%groups].Add(1)
							}
						}
					})
				}
				running.Wait()

				share := int64(seconds * bytesPerSecond / commandBytes / groups)
				for g, leader := range leaders {
					if got := results[g].Load(); got < share*3/4 {
						t.Errorf("group %d: got %d results, want about %d", g, got, share)
					}
					if got := termOf(t, leader, p[0], g); got != terms[g] {
						t.Errorf("group %d: got term %d, want %d", g, got, terms[g])
					}
				}
			})
		})
	}
}

// spawnPairs starts groups of two members, and returns a client of each. The first process has the
// leaders and the clients.
func spawnPairs(t *testing.T, p []*simtest.Process, groups, queueBytes int) []*raft.Client {
	members := []raft.Member{{ID: 1, Address: p[0].Address}, {ID: 2, Address: p[1].Address}}
	var firsts []*actor.PID
	for k, each := range p {
		r, err := raftremote.Start(each.System, raftremote.Config{
			Listen: each.Address, Insecure: true, QueueBytesMax: queueBytes,
		})
		check(t, err)
		t.Cleanup(func() { _ = r.Stop(context.Background()) })
		for g := range groups {
			pid, err := raft.Spawn(each.System.Root, raft.Config{
				Group: fmt.Sprint("g", g), ID: members[k].ID, Members: members,
				Store: raft.NewMemoryStore(), Transport: r.Transport(),
			}, func() raft.Machine { return &counter{} })
			check(t, err)
			t.Cleanup(func() { _ = each.System.Root.StopFuture(pid).Wait() })
			if k == 0 {
				firsts = append(firsts, pid)
			}
		}
	}
	var clients []*raft.Client
	for _, pid := range firsts {
		// This client may stay at the former leader, and would send its commands over the link.
		operator := raft.NewClient(p[0].System, pid)
		defer operator.Close()
		check(t, operator.TransferLeadership(patient(t), 1))
		client := raft.NewClient(p[0].System, pid)
		t.Cleanup(func() { client.Close() })
		_, err := client.Propose(patient(t), nil)
		check(t, err)
		clients = append(clients, client)
	}
	return clients
}

func termOf(t *testing.T, client *raft.Client, p *simtest.Process, group int) uint64 {
	status, err := client.Status(patient(t), p.System.NewLocalPID(fmt.Sprintf("raft/g%d/1", group)))
	check(t, err)
	return status.Term
}
