package raft

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/raftactor/actor/internal/transfer"
	"example.com/raftactor/internal/sampletest"
	"example.com/raftactor/node"
)

// A lag is a group of which one member is too far behind for the log, so that it needs a snapshot whose state has
// about that many bytes.
type lag struct {
	*fixture
	leader, late ID
}

func newLag(t *testing.T, stateBytes int) *lag {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.RetainEntries = -1 }
	for id := ID(1); id <= 3; id++ {
		f.spawn(id, &journal{padding: stateBytes, empty: stateBytes == 0})
	}
	leader := f.elect()
	late := f.others(leader)[0]
	f.apply(leader, "before")
	f.network.isolate(late, f.others(late)...)
	f.pass(30) // it is not heard from any more
	f.apply(leader, "a", "b", "c")
	for _, id := range f.others(late) {
		done[*SnapshotTaken](f, id, &TakeSnapshot{})
	}
	f.apply(leader, "behind")
	return &lag{f, leader, late}
}

// comesUp heals the network and waits until the member that lags has restored a snapshot and has it all.
func (l *lag) comesUp() {
	l.Helper()
	l.network.heal()
	l.until("the snapshot is restored", func() bool {
		return slices.ContainsFunc(events[*SnapshotRestored](l.fixture), func(e *SnapshotRestored) bool {
			return e.Member == l.late
		})
	})
	l.caughtUp()
}

func (l *lag) caughtUp() {
	l.Helper()
	l.elect()
	l.apply(l.fixture.leader(), "after")
	l.pass(3)
	if !l.machines[l.late].empty {
		l.agree(1, 2, 3)
	}
	l.pass(2 * transfer.TimeoutTicks) // the last sender gets no acknowledgement
	for id := ID(1); id <= 3; id++ {
		if s := l.store(id); s.readers != 0 || s.writers != 0 {
			l.Errorf("member %d: %d readers and %d writers of snapshots are left", id, s.readers, s.writers)
		}
	}
	if failed := events[*Failed](l.fixture); len(failed) > 0 {
		l.Errorf("got %v", failed[0].Err)
	}
}

func TestASnapshotOfAnySizeArrives(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, bytes := range map[string]int{
		"no byte": 0, "one byte more than nothing": 1, "a chunk but for a byte": transfer.ChunkBytes - 1, "a chunk": transfer.ChunkBytes,
		"a chunk and a byte": transfer.ChunkBytes + 1, "eight chunks": 8 * transfer.ChunkBytes, "five megabytes": 5 << 20,
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, bytes)
			l.comesUp()
		})
	}
}

func TestASnapshotArrivesThroughABadNetwork(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, fault := range map[string]func(*rand.Rand, *node.PeerEnvelope) []*node.PeerEnvelope{
		"loss": func(rng *rand.Rand, e *node.PeerEnvelope) []*node.PeerEnvelope {
			if rng.IntN(5) == 0 {
				return nil
			}
			return []*node.PeerEnvelope{e}
		},
		"duplication": func(_ *rand.Rand, e *node.PeerEnvelope) []*node.PeerEnvelope { return []*node.PeerEnvelope{e, e} },
		"lost acks": func(rng *rand.Rand, e *node.PeerEnvelope) []*node.PeerEnvelope {
			if e.Ack != nil && rng.IntN(2) == 0 {
				return nil
			}
			return []*node.PeerEnvelope{e}
		},
		"lost and repeated": func(rng *rand.Rand, e *node.PeerEnvelope) []*node.PeerEnvelope {
			return slices.Repeat([]*node.PeerEnvelope{e}, rng.IntN(4))
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 4<<20)
			rng := rand.New(rand.NewPCG(1, 2))
			l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
				if e.Chunk == nil && e.Ack == nil {
					return []*node.PeerEnvelope{e}
				}
				return fault(rng, e)
			}
			l.comesUp()
		})
	}
}

func TestASnapshotArrivesInAnyOrder(t *testing.T) {
	sampletest.SkipIfShort(t)
	l := newLag(t, 4<<20)
	rng := rand.New(rand.NewPCG(1, 2))
	attempts := map[uint64]bool{}
	var kept []*node.PeerEnvelope
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk == nil {
			return []*node.PeerEnvelope{e}
		}
		attempts[e.Chunk.Transfer] = true
		// Each chunk waits for a while, and others overtake it.
		kept = append(kept, e)
		if len(kept) < 3 {
			return nil
		}
		k := rng.IntN(len(kept))
		e = kept[k]
		kept = slices.Delete(kept, k, k+1)
		return []*node.PeerEnvelope{e}
	}
	l.comesUp()
	if len(attempts) > 1 {
		t.Errorf("it took %d attempts: what comes too early should not end one", len(attempts))
	}
}

func TestADamagedSnapshotIsNotTaken(t *testing.T) {
	for name, damage := range map[string]func(*node.SnapshotChunk){
		"a bit":    func(c *node.SnapshotChunk) { c.Data[len(c.Data)/2] ^= 4 },
		"the sum":  func(c *node.SnapshotChunk) { c.Checksum++ },
		"the size": func(c *node.SnapshotChunk) { c.Size-- },
		"the end":  func(c *node.SnapshotChunk) { c.Data = c.Data[:len(c.Data)-1] },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 2<<20)
			damaged := 0
			l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
				if e.Chunk != nil && e.Chunk.Checksum != 0 && damaged < 3 {
					damaged++
					c := *e.Chunk
					c.Data = slices.Clone(c.Data)
					damage(&c)
					return []*node.PeerEnvelope{{Group: e.Group, From: e.From, To: e.To, Chunk: &c}}
				}
				return []*node.PeerEnvelope{e}
			}
			l.comesUp()
			if damaged == 0 {
				t.Error("nothing was damaged")
			}
		})
	}
}

// midway lets the transfer begin, and stops the network in the middle of it.
func (l *lag) midway() {
	l.Helper()
	chunks := 0
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk != nil {
			if chunks++; chunks > 3 {
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	l.network.heal()
	l.until("the transfer is under way", func() bool { return chunks > 3 })
	l.network.fault = nil
}

func TestTheReceiverStopsMidway(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.stop(l.late)
	if l.store(l.late).writers != 0 {
		t.Error("a writer is left")
	}
	l.pass(20)
	l.spawn(l.late, &journal{})
	l.comesUp()
}

func TestTheSenderStopsMidway(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.stop(l.leader)
	if l.store(l.leader).readers != 0 {
		t.Error("a reader is left")
	}
	l.until("the snapshot of the other comes", func() bool {
		return len(events[*SnapshotRestored](l.fixture)) > 0
	})
	l.spawn(l.leader, &journal{})
	l.caughtUp()
}

// A sender that has started again counts its attempts from the start; the receiver still has what the one before has
// sent of another snapshot.
func TestTheSenderComesBackMidway(t *testing.T) {
	l := newLag(t, 4<<20)
	other := l.others(l.leader)
	other = slices.DeleteFunc(other, func(id ID) bool { return id == l.late })
	l.midway()
	l.stop(l.leader)
	l.network.isolate(l.late, 1, 2, 3)
	l.spawn(l.leader, &journal{padding: 4 << 20})
	l.until("the others are at peace", func() bool {
		a, b := l.status(l.leader), l.status(other[0])
		return a.Leader != 0 && a.Leader == b.Leader && a.CommitIndex == a.LastIndex && b.CommitIndex == a.LastIndex
	})
	if l.status(l.leader).Role != Status_LEADER {
		done[*LeadershipTransferred](l.fixture, other[0], &TransferLeadership{Target: uint64(l.leader)})
	}
	l.apply(l.leader, "more")
	done[*SnapshotTaken](l.fixture, l.leader, &TakeSnapshot{})
	damaged := 0
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Ack != nil && e.Ack.Failed {
			damaged++
		}
		return []*node.PeerEnvelope{e}
	}
	l.comesUp()
	if damaged > 0 {
		t.Errorf("%d attempts failed: the snapshots were mixed up", damaged)
	}
}

func TestTheLeaderChangesMidway(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	other := slices.DeleteFunc(l.others(l.leader), func(id ID) bool { return id == l.late })[0]
	done[*LeadershipTransferred](l.fixture, l.leader, &TransferLeadership{Target: uint64(other)})
	l.comesUp()
}

func TestSnapshotsGoOnWhileCommandsDo(t *testing.T) {
	l := newLag(t, 4<<20)
	l.network.heal()
	for i := range 20 {
		l.apply(l.leader, fmt.Sprint("meanwhile", i))
		l.pass(1)
		if i%5 == 0 {
			l.ask(l.leader, &TakeSnapshot{})
		}
	}
	l.caughtUp()
}

func TestHeartbeatsFlowWhileASnapshotIsSent(t *testing.T) {
	l := newLag(t, 4<<20)
	term := l.status(l.leader).Term
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope { // no chunk but the first ever arrives
		if e.Chunk != nil && e.Chunk.Offset > 0 {
			return nil
		}
		return []*node.PeerEnvelope{e}
	}
	l.network.heal()
	l.pass(500)
	if s := l.status(l.leader); s.Term > term+1 {
		t.Errorf("the term went from %d to %d", term, s.Term)
	}
	l.network.fault = nil
	l.comesUp()
}

func TestASenderToARemovedMemberGivesUp(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.network.isolate(l.late, 1, 2, 3)
	done[*MembersChanged](l.fixture, l.leader, &ChangeMembers{
		Change: ChangeMembers_REMOVE, Id: uint64(l.late),
	})
	l.pass(2 * transfer.TimeoutTicks)
	if n := l.store(l.leader).readers; n != 0 {
		t.Errorf("%d readers of snapshots are open", n)
	}
}

func TestAReceiverThatHearsNothingGivesUp(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.network.isolate(l.late, 1, 2, 3)
	l.pass(2 * transfer.TimeoutTicks)
	if n := l.store(l.late).writers; n != 0 {
		t.Errorf("%d writers of snapshots are open", n)
	}
	l.comesUp()
}

func TestASnapshotThatTheReceiverCannotStoreIsSentAgain(t *testing.T) {
	for name, set := range map[string]func(*testStore, error){
		"create": func(s *testStore, err error) { s.createErr = err },
		"write":  func(s *testStore, err error) { s.writeErr = err },
		"commit": func(s *testStore, err error) { s.commitErr = err },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 1<<20)
			set(l.store(l.late), errTest)
			l.network.heal()
			l.pass(20)
			if !l.isThere(l.late) {
				t.Fatal("the member has stopped")
			}
			set(l.store(l.late), nil)
			l.comesUp()
			if n := l.store(l.late).writers; n != 0 {
				t.Errorf("%d writers of snapshots are open", n)
			}
		})
	}
}

func TestAChunkThatNobodyWaitsForIsTurnedDown(t *testing.T) {
	f, leader := newGroup(t)
	follower := f.others(leader)[0]
	f.network.links[memberKey{"g", follower}].inbox.Deliver(&node.PeerEnvelope{Group: "g", From: leader, To: follower, Chunk: &node.SnapshotChunk{}})
	f.settle() // no offer: ignored
	f.network.links[memberKey{"g", follower}].inbox.Deliver(&node.PeerEnvelope{Group: "g", From: leader, To: follower, Ack: &node.SnapshotAck{Transfer: 3}})
	f.settle() // nothing was sent: ignored
	f.apply(leader, "it goes on")
	if _, there := f.system.ProcessRegistry.GetLocal(f.pids[follower].Id); !there {
		t.Error("the follower has stopped")
	}
}

// A chunk that is only late must not be sent again and again: its copies delay the next ones.
func TestASnapshotArrivesThroughASlowLink(t *testing.T) {
	sampletest.SkipIfShort(t)
	const chunks, ticksPerChunk = 40, 40 // 1 Mbit/s
	l := newLag(t, chunks*transfer.ChunkBytes)
	var queue []*node.PeerEnvelope
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk == nil {
			return []*node.PeerEnvelope{e}
		}
		queue = append(queue, e)
		return nil
	}
	l.network.heal()
	credit := 0
	for range chunks * ticksPerChunk * 11 / 10 {
		l.pass(1)
		credit += transfer.ChunkBytes / ticksPerChunk
		for len(queue) > 0 && len(queue[0].Chunk.Data) <= credit {
			l.system.Root.Send(l.pids[l.late], queue[0])
			credit, queue = credit-len(queue[0].Chunk.Data), queue[1:]
		}
	}
	if len(events[*SnapshotRestored](l.fixture)) == 0 {
		t.Errorf("no snapshot after 1.1 times its time; %d chunks wait", len(queue))
	}
}

func TestAnOlderReceiverGetsFewChunksAtATime(t *testing.T) {
	l := newLag(t, 8<<20)
	var ends []int64
	most := 0
	l.network.fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if c := e.Chunk; c != nil && len(c.Data) > 0 {
			ends = append(ends, c.Offset+int64(len(c.Data)))
			most = max(most, len(ends))
		} else if e.Ack != nil {
			e.Ack.ChunksMax = 0
			ends = slices.DeleteFunc(ends, func(end int64) bool { return end <= e.Ack.Received })
		}
		return []*node.PeerEnvelope{e}
	}
	if l.comesUp(); most > 8 {
		t.Errorf("got %d chunks in flight, want at most 8", most)
	}
}

func TestASnapshotCanBeReadInManyParts(t *testing.T) {
	f, leader := newGroup(t)
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	for i := range 3 * snapshotReadsMax {
		if r, ok := f.ask(leader, &ReadSnapshot{}).wait(t).(*Rejected); ok {
			t.Fatal(i, r)
		}
	}
}

func TestAnOpenSnapshotOutlivesANewerOne(t *testing.T) {
	f, leader := newGroup(t)
	index := done[*SnapshotTaken](f, leader, &TakeSnapshot{}).Index
	f.ask(leader, &ReadSnapshot{}).wait(t)
	f.apply(leader, "x")
	done[*SnapshotTaken](f, leader, &TakeSnapshot{})
	if r, ok := f.ask(leader, &ReadSnapshot{Index: index}).wait(t).(*Rejected); ok {
		t.Fatal(r)
	}
}
