package archive

import (
	"math"
	"sync"
	"testing"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/simfs"
)

const budget = 64 * blockBytes

func TestAnArchiveKeepsItsNewestCommandsWithinTheBudget(t *testing.T) {
	s, fs := newStore()
	s.sharedMax = budget
	a := s.OpenArchive(1, 0, 0)
	fill(t, a, 1, 64)
	for index := node.Index(65); index <= 200; index++ {
		fill(t, a, index, index)
		expectWithin(t, bytesOn(fs), budget*3/4, budget)
	}
	first := 201 - node.Index(bytesOn(fs)/blockBytes)
	expect(t, content(t, a), []span{{first, 200}})
	expect(t, a.Extent(), hooks.Extent{Bytes: bytesOn(fs), First: first, Time: int64(first) * 1e9})
	expect(t, s.Size(), bytesOn(fs))
	expect(t, fs.Handles(), 0)
}

func TestBusyMembersShareTheBudgetAndSpareAQuietOne(t *testing.T) {
	s, fs := newStore()
	s.sharedMax = budget
	quiet, early, late := s.OpenArchive(1, 0, 0), s.OpenArchive(2, 0, 0), s.OpenArchive(3, 0, 0)
	fill(t, quiet, 1, 4)
	fill(t, early, 1, 100)
	fill(t, late, 1, 100)
	expect(t, content(t, quiet), []span{{1, 4}})
	expectWithin(t, early.Extent().Bytes, budget/3, budget*2/3)
	expectWithin(t, late.Extent().Bytes, budget/3, budget*2/3)
	expectWithin(t, bytesOn(fs), budget*3/4, budget)
}

// The simulated file system refuses to delete a file that is open for writing, as Windows does.
func TestConcurrentMembersKeepTheBudget(t *testing.T) {
	s, fs := newStore()
	s.sharedMax = budget / 8
	var members sync.WaitGroup
	for key := range node.Incarnation(4) {
		members.Go(func() {
			a := s.OpenArchive(key+1, 0, 0)
			for index := node.Index(1); index < 60; index += 3 {
				expect(t, a.Append(blocks(index, index+2)), 3)
				a.Read(index - 1)
				a.Cut()
			}
		})
	}
	members.Wait()
	s.Trim(s.Limits())
	expectWithin(t, bytesOn(fs), blockBytes, s.sharedMax)
	expect(t, s.Size(), bytesOn(fs))
	expect(t, s.warnings.Load(), 0)
}

func TestAMemberNeverHasLessThanItsOwnBytes(t *testing.T) {
	s, _ := newStore()
	s.sharedMax = budget / 16 // less than a file of the first member
	a, other := s.OpenArchive(1, 0, 2*budget), s.OpenArchive(2, 0, 0)
	fill(t, a, 1, 128)
	for index := node.Index(129); index <= 200 && !t.Failed(); index++ {
		fill(t, a, index, index)
		fill(t, other, index, index)
		expectWithin(t, a.Extent().Bytes, 2*budget, 2*budget*5/4)
		expectWithin(t, other.Extent().Bytes, 0, s.sharedMax)
	}
}

func TestOwnBytesCountBeforeTheMemberOpens(t *testing.T) {
	s, fs := newStore()
	fill(t, s.OpenArchive(1, 0, 2*budget), 1, 100)
	s = openStore(fs, "/s")
	s.Trim(budget, math.MaxInt64)
	expect(t, bytesOn(fs), 100*blockBytes)
	s.OpenArchive(1, 100, 0) // the option was removed
	s.Trim(budget, math.MaxInt64)
	expectWithin(t, bytesOn(fs), budget*3/4, budget)
}

func TestTheVolumeLimitsOwnBytes(t *testing.T) {
	s, fs := newStore()
	s.volumeMax = budget
	fs.SetLimit(budget) // so the old files must go before a write
	a := s.OpenArchive(1, 0, 10*budget)
	fill(t, a, 1, 100)
	expectWithin(t, bytesOn(fs), budget*3/4, budget)
	s.volumeMax = 0
	s.Trim(s.Limits())
	expect(t, a.Append(blocks(101, 101)), 0)
	expect(t, bytesOn(fs), 0)
	s.volumeMax = budget
	fill(t, a, 101, 102)
	expect(t, content(t, a), []span{{101, 102}})
}

func TestFilesThatWereSetAsideGoFirstButOnlyForSpace(t *testing.T) {
	fs := simfs.New()
	fill(t, openStore(fs, "/s/aside-1").OpenArchive(1, 0, 0), 1, 10)
	s := openStore(fs, "/s")
	s.sharedMax = 20 * blockBytes
	a := s.OpenArchive(1, 0, 0)
	fill(t, a, 1, 20)
	expect(t, s.FreeableBytes(), 30*blockBytes)
	s.Free(10 * blockBytes)
	expect(t, bytesOn(fs), 20*blockBytes)
	expect(t, content(t, a), []span{{1, 20}})
	s.Free(math.MaxInt64)
	expect(t, bytesOn(fs), 0)
}

func TestADeletedMemberLeavesNoFileAndWritesNoMore(t *testing.T) {
	s, fs := newStore()
	deleted, other := s.OpenArchive(1, 0, budget), s.OpenArchive(2, 0, 0)
	fill(t, deleted, 1, 9)
	fill(t, other, 1, 3)
	s.Delete(1)
	expect(t, deleted.Append(blocks(10, 10)), 0)
	deleted.Cut()
	expect(t, content(t, deleted), nil)
	expect(t, s.Keys(), []node.Incarnation{2})
	expect(t, bytesOn(fs), 3*blockBytes)
	expect(t, s.Size(), 3*blockBytes)
}

func TestOpeningReadsNoDataAndIgnoresOtherFiles(t *testing.T) {
	s, fs := newStore()
	fill(t, s.OpenArchive(1, 0, 0), 1, 9)
	for _, text := range []string{"notes", "1-1-1-0.hist", name{key: 2}.String() + ".bak"} {
		f, err := fs.Create("/s/history/" + text)
		must(t, err)
		must(t, f.Close())
	}
	s = openStore(fs, "/s")
	expect(t, s.Keys(), []node.Incarnation{1})
	expect(t, fs.Operations(simfs.Read), 0)
	s.Free(math.MaxInt64)
	expect(t, len(fs.Files()), 3)
}
