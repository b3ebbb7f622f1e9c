package persist

import (
	"errors"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

func mustFounder(t *testing.T, s *Store) node.Storage {
	t.Helper()
	m, err := s.OpenFounder("g", 1)
	must(t, err)
	return m
}

// incarnationAfterPowerLoss opens the founder on what is durable now.
func incarnationAfterPowerLoss(t *testing.T, disk *simfs.FS) node.Incarnation {
	t.Helper()
	s := mustOpen(t, useDir, onDisk(disk.PowerLoss(simfs.CrashPoint{}), 2))
	defer s.Close()
	return mustFounder(t, s).Log().Incarnation()
}

func TestAFounderIsDurableAfterASyncWithoutRecords(t *testing.T) {
	disk, s := inMemory(t)
	defer s.Close()
	m := mustFounder(t, s)
	want := m.Log().Incarnation()
	if incarnationAfterPowerLoss(t, disk) == want {
		t.Error("OpenFounder has waited for a sync")
	}
	syncNow(t, s, m)
	if got := incarnationAfterPowerLoss(t, disk); got != want {
		t.Errorf("got the incarnation %x, want %x", got, want)
	}
}

func TestAFounderIsInUseUntilItIsDurable(t *testing.T) {
	_, s := inMemory(t)
	defer s.Close()
	m := mustFounder(t, s)
	want := m.Log().Incarnation()
	must(t, m.Close())
	_, err := s.Open("g", 1)
	for _, err := range []error{err, s.Delete("g", 1)} {
		if !errors.Is(err, node.ErrInUse) {
			t.Errorf("got %v, want ErrInUse", err)
		}
	}
	for s.writeNext() {
	}
	if got := mustMember(t, s, "g", 1).Log().Incarnation(); got != want {
		t.Errorf("got the incarnation %x, want %x", got, want)
	}
}

// The checkpoint of the new segment comes before the founder's first record.
func TestAFounderWhoseFirstBatchBeginsASegmentSurvives(t *testing.T) {
	disk, s := inMemory(t)
	defer s.Close()
	m, before := mustFounder(t, s), s.wal.segment
	appendSome(t, m, 1, 2, int(before.size)/2, node.EntryCommand)
	syncNow(t, s, m)
	if s.wal.segment == before {
		t.Fatal("the batch has begun no segment")
	}
	reopened := mustOpen(t, useDir, onDisk(disk.PowerLoss(simfs.CrashPoint{}), 2))
	defer reopened.Close()
	got, want := mustFounder(t, reopened).Log(), m.Log().Incarnation()
	if got.Incarnation() != want || got.LastIndex() != 2 {
		t.Errorf("got the incarnation %x with %d entries, want %x with 2", got.Incarnation(),
			got.LastIndex(), want)
	}
}
