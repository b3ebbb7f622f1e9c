package looptest_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// noisyCommand keeps a compressed snapshot larger than its first parts.
func noisyCommand() string {
	b := make([]byte, 300<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return string(b)
}

// newInterruptedLag returns a lag whose transfer has delivered only so many chunks with data.
func newInterruptedLag(t *testing.T, lateCompresses bool, chunks int) *lag {
	l := newCompressedLag(t, lateCompresses)
	l.Apply(l.leader, noisyCommand())
	actortest.Done[*raftpb.SnapshotTaken](l.Fixture, l.leader, &raftpb.TakeSnapshot{})
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Chunk != nil && len(e.Chunk.Data) > 0 {
			if chunks--; chunks < 0 {
				return nil
			}
		}
		return []*node.PeerEnvelope{e}
	}
	l.Network.Heal()
	l.Until("a chunk is lost", func() bool { return chunks < 0 })
	return l
}

// comesUpWithoutDamage wants no transfer to be in vain.
func (l *lag) comesUpWithoutDamage() {
	l.Network.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		if e.Ack != nil && e.Ack.Failed && e.Ack.Received > 0 {
			l.Errorf("a transfer has failed after %d bytes", e.Ack.Received)
		}
		return []*node.PeerEnvelope{e}
	}
	l.comesUp()
}

// In https://github.com/grke/burp/issues/145, a backup was resumed without compression, and then
// had both forms.
func TestATransferGoesOnAfterItsReceiverHasChangedTheOption(t *testing.T) {
	for _, compressesFirst := range []bool{false, true} {
		for _, chunks := range []int{0, 2} {
			t.Run(fmt.Sprint(compressesFirst, chunks), func(t *testing.T) {
				l := newInterruptedLag(t, compressesFirst, chunks)
				restart(l.Fixture, l.late, !compressesFirst)
				l.comesUpWithoutDamage()
				// A sender of plain bytes begins anew only if the receiver has lost some.
				expectForm(l.Fixture, l.late, !compressesFirst && chunks > 0)
			})
		}
	}
}

func TestATransferGoesOnAfterItsSenderHasChangedTheForm(t *testing.T) {
	l := newInterruptedLag(t, true, 2)
	l.Network.Isolate(l.late, l.Others(l.late)...)
	for _, id := range l.Others(l.late) {
		restart(l.Fixture, id, false)
	}
	l.Until("a leader", func() bool { return l.Leader() != 0 })
	l.Pass(3)
	for _, id := range l.Others(l.late) {
		actortest.Done[*raftpb.SnapshotTaken](l.Fixture, id, &raftpb.TakeSnapshot{})
	}
	l.comesUpWithoutDamage()
	expectForm(l.Fixture, l.late, false)
}

// The receiver compares the same size with the room on its disk.
func TestBothSidesOfATransferCountTheCompressedBytes(t *testing.T) {
	l := newInterruptedLag(t, true, 2)
	want := int64(len(storedSnapshot(l.Fixture, l.leader)))
	for _, id := range []node.ID{l.leader, l.late} {
		if got := l.Status(id).Transfers; len(got) != 1 || got[0].TotalBytes != want {
			t.Errorf("member %d: got %v, want a transfer of %d bytes", id, got, want)
		}
	}
}

// The member may have lost its store during an outage, and got the same snapshot from another one.
func TestABackupDoesNotGoOnInAnotherForm(t *testing.T) {
	g := newCompressingMember(t)
	g.Propose(1, noisyCommand())
	g.Propose(1, strings.Repeat("x", 100<<10))
	c := client.New(g.System, g.PIDs[1])
	defer c.Close()
	_, data, err := c.OpenSnapshot(actortest.Within(t, actortest.HangTimeout), g.PIDs[1], true)
	if err != nil {
		t.Fatal(err)
	}
	g.Stop(1)
	unpackSnapshot(t, g.Stores[1])
	g.Spawn(1)
	g.Leader()
	if got, err := io.ReadAll(data); err == nil || !strings.Contains(err.Error(), "start again") {
		t.Errorf("got %d bytes and %v, want the advice to start again", len(got), err)
	}
}

func newCompressingMember(t *testing.T) *actortest.RealGroup {
	g := actortest.NewRealGroup(t, 1)
	g.Configure = func(c *config.Config) { c.Compress = true }
	g.Stop(1)
	g.Spawn(1)
	g.Leader()
	return g
}

// unpackSnapshot replaces the snapshot in a stopped member's memory by its plain form.
func unpackSnapshot(t *testing.T, store config.Store) {
	storage, err := store.Open("g", 1)
	if err != nil {
		t.Fatal(err)
	}
	defer storage.Close()
	meta := storage.Log().Snapshot()
	state, err := storage.OpenSnapshot(meta)
	if err == nil {
		state, err = compress.Plain(state)
	}
	if err == nil {
		plain := io.NewSectionReader(state, 0, state.Size())
		meta.Handle.(*memory.Snapshot).Data, err = io.ReadAll(plain)
	}
	if err != nil {
		t.Fatal(err)
	}
}
