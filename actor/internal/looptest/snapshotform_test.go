package looptest_test

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const paddingBytes = 600 << 10

// restart starts a member again, with or without Config.Compress.
func restart(f *actortest.Fixture, id node.ID, isCompressed bool) {
	f.Helper()
	f.Configure = func(c *config.Config) { c.RetainEntries, c.Compress = -1, isCompressed }
	f.Stop(id)
	f.Spawn(id, &actortest.Journal{Padding: paddingBytes})
}

// newCompressedLag returns a lag whose snapshots are compressed.
func newCompressedLag(t *testing.T, lateCompresses bool) *lag {
	l := newLag(t, paddingBytes)
	restart(l.Fixture, l.late, lateCompresses)
	for _, id := range l.Others(l.late) {
		restart(l.Fixture, id, true)
	}
	l.Until("a leader", func() bool { return l.Leader() != 0 })
	l.leader = l.Leader()
	l.Apply(l.leader, "compressed")
	l.Pass(3)
	for _, id := range l.Others(l.late) {
		actortest.Done[*raftpb.SnapshotTaken](l.Fixture, id, &raftpb.TakeSnapshot{})
	}
	l.Events = nil
	return l
}

func storedSnapshot(f *actortest.Fixture, id node.ID) []byte {
	return f.Store(id).Storage.Log().Snapshot().Handle.(*memory.Snapshot).Data
}

func expectForm(f *actortest.Fixture, id node.ID, wantCompressed bool) {
	f.Helper()
	if got := compress.HasMagic(storedSnapshot(f, id)); got != wantCompressed {
		f.Errorf("member %d: got a compressed snapshot: %v, want %v", id, got, wantCompressed)
	}
}

func TestAMemberGetsTheFormThatItAsksForThroughABadNetwork(t *testing.T) {
	for _, lateCompresses := range []bool{false, true} {
		t.Run(fmt.Sprint(lateCompresses), func(t *testing.T) {
			l, random := newCompressedLag(t, lateCompresses), rand.New(rand.NewPCG(1, 2))
			l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
				if e.Chunk == nil && e.Ack == nil {
					return []*node.PeerEnvelope{e}
				}
				return slices.Repeat([]*node.PeerEnvelope{e}, random.IntN(4))
			}
			l.comesUp()
			expectForm(l.Fixture, l.late, lateCompresses)
			got, sent := storedSnapshot(l.Fixture, l.late), storedSnapshot(l.Fixture, l.leader)
			if lateCompresses && !bytes.Equal(got, sent) {
				t.Error("the member has other bytes than the leader")
			}
		})
	}
}

func TestATransportWithoutTheNewFieldsCarriesPlainSnapshots(t *testing.T) {
	l := newCompressedLag(t, true)
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk != nil {
			e.Chunk.CompressedSize = 0
		} else if e.Ack != nil {
			e.Ack.WantsCompressed = false
		}
		return []*node.PeerEnvelope{e}
	}
	l.comesUp()
	expectForm(l.Fixture, l.late, false)
}

// The sender hears only the member's former process, and has all chunks on their way.
func TestAMemberStoresNoFormThatItHasNotAskedFor(t *testing.T) {
	l, first := newCompressedLag(t, false), uint64(0)
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Ack != nil {
			first = cmp.Or(first, e.Ack.Transfer)
			e.Ack.WantsCompressed = e.Ack.Transfer == first
		}
		return []*node.PeerEnvelope{e}
	}
	l.comesUp()
	expectForm(l.Fixture, l.late, false)
}

func TestDamageInACompressedSnapshotOfAStoreWithoutChecksumsIsReported(t *testing.T) {
	for name, read := range map[string]func(*lag){
		"backup":   func(l *lag) { l.Ask(l.leader, &raftpb.ReadSnapshot{}).Wait(l) },
		"transfer": func(l *lag) { l.Network.Heal() },
	} {
		t.Run(name, func(t *testing.T) {
			l := newCompressedLag(t, false)
			storedSnapshot(l.Fixture, l.leader)[30] ^= 1
			read(l)
			l.Until("the damage is reported", func() bool {
				return raftstatus.Has(l.Status(l.leader), raftpb.Problem_SNAPSHOT_FAILED)
			})
			l.Apply(l.leader, "after which the leader takes another snapshot")
			l.Until("the problem ends", func() bool {
				return !raftstatus.Has(l.Status(l.leader), raftpb.Problem_SNAPSHOT_FAILED)
			})
		})
	}
}

func TestABackupWithoutAFileIsCompressedOnlyOnRequest(t *testing.T) {
	for _, accepts := range []bool{false, true} {
		reply := newCompressingMember(t).Ask(1, &raftpb.ReadSnapshot{
			Index: stream.BackupIndex, Tag: 1, PartBytes: stream.FirstPartBytes,
			AcceptsCompressed: accepts,
		})
		part, ok := reply.(*raftpb.SnapshotPart)
		if !ok || compress.HasMagic(part.Data) != accepts {
			t.Errorf("got %v, want a part that is compressed: %v", reply, accepts)
		}
	}
}

// The work for a snapshot follows from its plain size.
func TestCompressionMakesSnapshotsNoMoreFrequent(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Configure = func(c *config.Config) { c.Compress, c.SnapshotBytes = true, 1<<10 }
	f.Spawn(1, &actortest.Journal{Padding: paddingBytes})
	actortest.Done[*raftpb.SnapshotTaken](f, f.Elect(), &raftpb.TakeSnapshot{})
	f.Apply(1, strings.Repeat("x", paddingBytes/2))
	if got := len(actortest.Events[*event.SnapshotSaved](f)); got != 1 {
		t.Errorf("got %d snapshots, want 1", got)
	}
}

// A large state takes minutes to restore.
func TestAPlainSnapshotAnswersARequestWhileItIsRestored(t *testing.T) {
	g := actortest.NewRealGroup(t, 2)
	id := g.Leader()
	g.Stop(3 - id) // so that no entry follows the snapshot
	want := g.Ask(id, &raftpb.TakeSnapshot{}).(*raftpb.SnapshotTaken).Index
	g.Stop(id)
	cfg, release := actortest.LoneConfig(g.Stores[id]), make(chan struct{})
	cfg.ID, cfg.Members = id, g.Members
	defer close(release)
	journal := &actortest.Journal{OnRestore: func() error { <-release; return nil }}
	pid, err := spawn.RaftActor(g.System.Root, cfg, func() machine.Machine { return journal })
	if err != nil {
		t.Fatal(err)
	}
	g.PIDs[id] = pid
	reply := g.Ask(id, &raftpb.TakeSnapshot{})
	if got, _ := reply.(*raftpb.SnapshotTaken); got.GetIndex() != want {
		t.Errorf("got %v, want the snapshot at %d", reply, want)
	}
}
