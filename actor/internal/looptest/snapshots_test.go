package looptest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/wire/transfer"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A lag is a group of which one member is too far behind for the log, so that it needs a snapshot whose state has
// about that many bytes.
type lag struct {
	*actortest.Fixture
	leader, late node.ID
}

func newLag(t *testing.T, stateBytes int) *lag {
	f := actortest.NewFixture(t, 1, 2, 3)
	f.Configure = func(c *config.Config) { c.RetainEntries = -1 }
	for id := node.ID(1); id <= 3; id++ {
		f.Spawn(id, &actortest.Journal{Padding: stateBytes, Empty: stateBytes == 0})
	}
	leader := f.Elect()
	late := f.Others(leader)[0]
	f.Apply(leader, "before")
	f.Network.Isolate(late, f.Others(late)...)
	f.Pass(30) // it is not heard from any more
	f.Apply(leader, "a", "b", "c")
	for _, id := range f.Others(late) {
		actortest.Done[*raftpb.SnapshotTaken](f, id, &raftpb.TakeSnapshot{})
	}
	f.Apply(leader, "behind")
	return &lag{f, leader, late}
}

// comesUp heals the network and waits until the member that lags has restored a snapshot and has it all.
func (l *lag) comesUp() {
	l.Helper()
	l.Network.Heal()
	l.Until("the snapshot is restored", func() bool {
		return slices.ContainsFunc(actortest.Events[*event.SnapshotRestored](l.Fixture),
			func(e *event.SnapshotRestored) bool {
				return e.Member == l.late
			})
	})
	l.caughtUp()
}

func (l *lag) caughtUp() {
	l.Helper()
	l.Elect()
	l.Apply(l.Fixture.Leader(), "after")
	l.Pass(3)
	if !l.Machines[l.late].Empty {
		l.Agree(1, 2, 3)
	}
	l.Pass(2 * transfer.TimeoutTicks) // the last sender gets no acknowledgement
	for id := node.ID(1); id <= 3; id++ {
		if s := l.Store(id); s.Readers != 0 || s.Writers != 0 {
			l.Errorf("member %d: %d readers and %d writers of snapshots are left", id, s.Readers,
				s.Writers)
		}
	}
	if failed := actortest.Events[*event.Failed](l.Fixture); len(failed) > 0 {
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
			l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	l := newLag(t, 4<<20)
	rng := rand.New(rand.NewPCG(1, 2))
	attempts := map[uint64]bool{}
	var kept []*node.PeerEnvelope
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	sampletest.SkipIfQuick(t)
	for name, damage := range map[string]func(*node.SnapshotChunk){
		"a bit":    func(c *node.SnapshotChunk) { c.Data[len(c.Data)/2] ^= 4 },
		"the sum":  func(c *node.SnapshotChunk) { c.Checksum++ },
		"the size": func(c *node.SnapshotChunk) { c.Size-- },
		"the end":  func(c *node.SnapshotChunk) { c.Data = c.Data[:len(c.Data)-1] },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 2<<20)
			damaged := 0
			l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk != nil {
			if chunks++; chunks > 3 {
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	l.Network.Heal()
	l.Until("the transfer is under way", func() bool { return chunks > 3 })
	l.Network.Fault = nil
}

func TestTheReceiverStopsMidway(t *testing.T) {
	sampletest.SkipIfQuick(t)
	l := newLag(t, 4<<20)
	l.midway()
	l.Stop(l.late)
	if l.Store(l.late).Writers != 0 {
		t.Error("a writer is left")
	}
	l.Pass(20)
	l.Spawn(l.late, &actortest.Journal{})
	l.comesUp()
}

func TestTheSenderStopsMidway(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.Stop(l.leader)
	if l.Store(l.leader).Readers != 0 {
		t.Error("a reader is left")
	}
	l.Until("the snapshot of the other comes", func() bool {
		return len(actortest.Events[*event.SnapshotRestored](l.Fixture)) > 0
	})
	l.Spawn(l.leader, &actortest.Journal{})
	l.caughtUp()
}

// A sender that has started again counts its attempts from the start; the receiver still has what the one before has
// sent of another snapshot.
func TestTheSenderComesBackMidway(t *testing.T) {
	sampletest.SkipIfQuick(t)
	l := newLag(t, 4<<20)
	other := l.Others(l.leader)
	other = slices.DeleteFunc(other, func(id node.ID) bool { return id == l.late })
	l.midway()
	l.Stop(l.leader)
	l.Network.Isolate(l.late, 1, 2, 3)
	l.Spawn(l.leader, &actortest.Journal{Padding: 4 << 20})
	l.Until("the others are at peace", func() bool {
		a, b := l.Status(l.leader), l.Status(other[0])
		return a.Leader != 0 && a.Leader == b.Leader && a.CommitIndex == a.LastIndex && b.CommitIndex == a.LastIndex
	})
	if l.Status(l.leader).Role != raftpb.Status_LEADER {
		actortest.Done[*raftpb.LeadershipTransferred](l.Fixture, other[0],
			&raftpb.TransferLeadership{Target: uint64(l.leader)})
	}
	l.Apply(l.leader, "more")
	actortest.Done[*raftpb.SnapshotTaken](l.Fixture, l.leader, &raftpb.TakeSnapshot{})
	damaged := 0
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	other := slices.DeleteFunc(l.Others(l.leader), func(id node.ID) bool { return id == l.late })[0]
	actortest.Done[*raftpb.LeadershipTransferred](l.Fixture, l.leader,
		&raftpb.TransferLeadership{Target: uint64(other)})
	l.comesUp()
}

func TestSnapshotsGoOnWhileCommandsDo(t *testing.T) {
	sampletest.SkipIfQuick(t)
	l := newLag(t, 4<<20)
	l.Network.Heal()
	for i := range 20 {
		l.Apply(l.leader, fmt.Sprint("meanwhile", i))
		l.Pass(1)
		if i%5 == 0 {
			l.Ask(l.leader, &raftpb.TakeSnapshot{})
		}
	}
	l.caughtUp()
}

func TestHeartbeatsFlowWhileASnapshotIsSent(t *testing.T) {
	l := newLag(t, 4<<20)
	term := l.Status(l.leader).Term
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		// no chunk but the first ever arrives
		if e.Chunk != nil && e.Chunk.Offset > 0 {
			return nil
		}
		return []*node.PeerEnvelope{e}
	}
	l.Network.Heal()
	l.Pass(500)
	if s := l.Status(l.leader); s.Term > term+1 {
		t.Errorf("the term went from %d to %d", term, s.Term)
	}
	l.Network.Fault = nil
	l.comesUp()
}

func TestASenderToARemovedMemberGivesUp(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.Network.Isolate(l.late, 1, 2, 3)
	actortest.Done[*raftpb.MembersChanged](l.Fixture, l.leader, &raftpb.ChangeMembers{
		Change: raftpb.ChangeMembers_REMOVE, Id: uint64(l.late),
	})
	l.Pass(2 * transfer.TimeoutTicks)
	if n := l.Store(l.leader).Readers; n != 0 {
		t.Errorf("%d readers of snapshots are open", n)
	}
}

func TestAReceiverThatHearsNothingGivesUp(t *testing.T) {
	l := newLag(t, 4<<20)
	l.midway()
	l.Network.Isolate(l.late, 1, 2, 3)
	l.Pass(2 * transfer.TimeoutTicks)
	if n := l.Store(l.late).Writers; n != 0 {
		t.Errorf("%d writers of snapshots are open", n)
	}
	l.comesUp()
}

func TestASnapshotThatTheReceiverCannotStoreIsSentAgain(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, set := range map[string]func(*actortest.Store, error){
		"create": func(s *actortest.Store, err error) { s.CreateErr = err },
		"write":  func(s *actortest.Store, err error) { s.WriteErr = err },
		"commit": func(s *actortest.Store, err error) { s.CommitErr = err },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLag(t, 1<<20)
			set(l.Store(l.late), actortest.ErrTest)
			l.Network.Heal()
			l.Pass(20)
			if !l.IsThere(l.late) {
				t.Fatal("the member has stopped")
			}
			set(l.Store(l.late), nil)
			l.comesUp()
			if n := l.Store(l.late).Writers; n != 0 {
				t.Errorf("%d writers of snapshots are open", n)
			}
		})
	}
}

func TestAChunkThatNobodyWaitsForIsTurnedDown(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	follower := f.Others(leader)[0]
	f.Network.Links[actortest.MemberKey{
		Group: "g", ID: follower,
	}].Inbox.Deliver(&node.PeerEnvelope{
		Group: "g", From: leader, To: follower, Chunk: &node.SnapshotChunk{},
	})
	f.Settle() // no offer: ignored
	f.Network.Links[actortest.MemberKey{
		Group: "g", ID: follower,
	}].Inbox.Deliver(&node.PeerEnvelope{
		Group: "g", From: leader, To: follower, Ack: &node.SnapshotAck{Transfer: 3},
	})
	f.Settle() // nothing was sent: ignored
	f.Apply(leader, "it goes on")
	if _, there := f.System.ProcessRegistry.GetLocal(f.PIDs[follower].Id); !there {
		t.Error("the follower has stopped")
	}
}

// A chunk that is only late must not be sent again and again: its copies delay the next ones.
func TestASnapshotArrivesThroughASlowLink(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	const chunks, ticksPerChunk = 40, 40 // 1 Mbit/s
	l := newLag(t, chunks*transfer.ChunkBytes)
	var queue []*node.PeerEnvelope
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk == nil {
			return []*node.PeerEnvelope{e}
		}
		queue = append(queue, e)
		return nil
	}
	l.Network.Heal()
	credit := 0
	for range chunks * ticksPerChunk * 11 / 10 {
		l.Pass(1)
		credit += transfer.ChunkBytes / ticksPerChunk
		for len(queue) > 0 && len(queue[0].Chunk.Data) <= credit {
			l.System.Root.Send(l.PIDs[l.late], queue[0])
			credit, queue = credit-len(queue[0].Chunk.Data), queue[1:]
		}
	}
	if len(actortest.Events[*event.SnapshotRestored](l.Fixture)) == 0 {
		t.Errorf("no snapshot after 1.1 times its time; %d chunks wait", len(queue))
	}
}

func TestAReceiverThatNamesNoLimitGetsFewChunksAtATime(t *testing.T) {
	sampletest.SkipIfQuick(t)
	l := newLag(t, 8<<20)
	var ends []int64
	most := 0
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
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
	f, leader := actortest.NewGroup(t)
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	for i := range 3 * snapshotReadsMax {
		if r, ok := f.Ask(leader, &raftpb.ReadSnapshot{}).Wait(t).(*raftpb.Rejected); ok {
			t.Fatal(i, r)
		}
	}
}

func TestAStoppedMemberClosesTheSnapshotOfABackup(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.Ask(leader, &raftpb.ReadSnapshot{}).Wait(t)
	f.Stop(leader)
	if n := f.Store(leader).Readers; n != 0 {
		t.Errorf("got %d open snapshots, want none", n)
	}
}

// A client repeats a request after OVERLOADED, so a begun backup outlasts the shortage.
func TestALaterPartOfABackupWaitsForAFreeDescriptor(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	index := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{}).Index
	f.Store(leader).Set(func(s *actortest.Store) { s.OpenErr = syscall.EMFILE })
	reply := f.Ask(leader, &raftpb.ReadSnapshot{Index: index, Offset: 1}).Wait(t)
	if r, _ := reply.(*raftpb.Rejected); r.GetCode() != raftpb.Code_OVERLOADED {
		t.Errorf("got %v, want OVERLOADED", reply)
	}
}

func TestAnOpenSnapshotOutlivesANewerOne(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	index := actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{}).Index
	f.Ask(leader, &raftpb.ReadSnapshot{}).Wait(t)
	f.Apply(leader, "x")
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	if r, ok := f.Ask(leader, &raftpb.ReadSnapshot{Index: index}).Wait(t).(*raftpb.Rejected); ok {
		t.Fatal(r)
	}
}

// A receiver that hangs is given up by its sender, and another one begins. They must not become more and more, each
// with its chunks.
func TestReceiversThatHangAreBounded(t *testing.T) {
	sampletest.SkipIfQuick(t)
	l := newLag(t, 4<<20)
	l.Network.Heal()
	hung := map[string]bool{}
	l.Scheduler.Trace = func(self *actor.PID, message any) {
		if c, ok := actor.UnwrapEnvelopeMessage(message).(*node.SnapshotChunk); ok && c != nil {
			l.Held[self.Id] = true // from its second turn on
		}
	}
	for range 10 * transfer.TimeoutTicks {
		l.Pass(1)
		for id := range l.Held {
			hung[id] = true
		}
	}
	if n := len(hung); n == 0 || n > receiversMax {
		t.Fatalf("%d receivers hang, want %d at most", n, receiversMax)
	}
	l.Scheduler.Trace = nil
	clear(l.Held)
	l.comesUp()
}
