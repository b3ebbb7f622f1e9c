package diskspace

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// awaitingSpace is the rejection of a command for which there may soon be disk space. Clients retry
// the command.
var awaitingSpace = reject.Overloaded("a disk has little space: its store is making more, or the " +
	"leader waits for a successor that has space")

// Reserve reserves disk space for a command at the leader. It returns a rejection unless the
// command fits on the leader's disk and on the disks of a majority. isFirstOfTurn marks the first
// command of a batch, for which Reserve looks up the free space again.
func (t *Tracker) Reserve(command []byte, isFirstOfTurn bool) *raftpb.Rejected {
	if t.TryReserve(1, len(command), isFirstOfTurn) {
		return nil
	}
	storage, bytes := t.member.StorageHooks.Shared, int64(entryBytes+len(command))
	// Ask the followers even if the leader's own disk is full. Volumes often fill up together, and
	// the operator should learn of all full disks at once.
	t.askFollowers(bytes)
	isFull := func(r spaceReport) bool { return t.isFull(r) && r.FreeBytes < bytes }
	switch {
	case bytes > t.ownBytes && storage.NeedRoom(bytes) && !t.expectsSuccessor(bytes):
		return t.noSpace(append(t.followersWithout(bytes), t.member.Config.ID), command)
	case bytes <= t.ownBytes && !t.hasMajorityWithout(isFull):
		return t.noSpace(t.followersWithout(bytes), command)
	}
	return awaitingSpace
}

// TryReserve is like Reserve, for count commands of commandBytes in total. If they do not all fit,
// it returns false and has no effect.
func (t *Tracker) TryReserve(count, commandBytes int, isFirstOfTurn bool) bool {
	if isFirstOfTurn {
		t.ownBytes, t.majorityBytes = math.MaxInt64, t.majoritySpace()
		if storage := t.member.StorageHooks.Shared; storage != nil {
			t.ownBytes, _ = storage.Room()
		}
	}
	bytes := int64(count*entryBytes + commandBytes)
	if bytes > min(t.ownBytes, t.majorityBytes) {
		return false
	}
	t.ownBytes -= bytes
	t.majorityBytes -= bytes
	return true
}

func (t *Tracker) noSpace(members []node.ID, command []byte) *raftpb.Rejected {
	slices.Sort(members)
	names := make([]string, len(members))
	for i, id := range members {
		names[i] = fmt.Sprint("member ", id)
	}
	return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED,
		"no space for a command of %d bytes on the disk of %s: %s", len(command),
		strings.Join(names, " and "), Remedy)
}

// majoritySpace returns how many bytes of new commands fit on enough followers to be committed.
func (t *Tracker) majoritySpace() int64 {
	if len(t.reports) == 0 {
		return math.MaxInt64
	}
	room := t.quorumValue(func(p *node.PeerStatus) int64 {
		if report, exists := t.reports[p.ID]; exists {
			return report.FreeBytes
		}
		if p.Match == 0 {
			return 0 // no entry acknowledged yet, so this follower may be down
		}
		return math.MaxInt64
	})
	return room - int64(t.member.Node.Status().UncommittedBytes)
}

// quorumValue returns the highest value that enough live voters reach to form a majority with the
// leader. For example, the leader of five voters needs two followers. If valueOf returns 10, 20, 30
// and 40 for the followers, the result is 30.
//
// The result is math.MaxInt64 if the leader needs no followers, or if too few voters are live.
func (t *Tracker) quorumValue(valueOf func(*node.PeerStatus) int64) int64 {
	s := t.member.Node.Status()
	t.sorted = t.sorted[:0]
	for i := range s.Peers {
		if p := &s.Peers[i]; t.isLiveVoter(p) {
			t.sorted = append(t.sorted, valueOf(p))
		}
	}
	needed := s.Configuration.VoterCount()/2 + 1
	if s.Configuration.IsVoter(t.member.Config.ID) {
		needed--
	}
	if needed == 0 || needed > len(t.sorted) {
		return math.MaxInt64 // the followers' disk space is not the limit
	}
	slices.Sort(t.sorted)
	return t.sorted[len(t.sorted)-needed]
}

func (t *Tracker) isLiveVoter(p *node.PeerStatus) bool {
	return p.Active && t.member.Node.Configuration().IsVoter(p.ID)
}

// askFollowers asks the followers that are low on disk space to free enough for a command of the
// given size. It asks at most once per tick.
func (t *Tracker) askFollowers(bytes int64) {
	for id := range t.reports {
		if _, isMember := t.member.Node.Configuration().Member(id); !isMember {
			delete(t.reports, id)
			continue
		}
		if t.askedAt != t.member.Clock {
			t.outbox.Envelope(id).Room = &node.DiskRoom{WantedBytes: bytes}
		}
	}
	t.askedAt = t.member.Clock
}

// followersWithout returns the live voters that last reported less free space than bytes.
func (t *Tracker) followersWithout(bytes int64) (lacking []node.ID) {
	for _, p := range t.member.Node.Status().Peers {
		report, isLowOnSpace := t.reports[p.ID]
		if isLowOnSpace && report.FreeBytes < bytes && t.isLiveVoter(&p) {
			lacking = append(lacking, p.ID)
		}
	}
	return lacking
}

func (t *Tracker) isFull(r spaceReport) bool {
	return r.IsFull && t.member.Clock-r.receivedAt <= t.member.Ticks(reportTTL)
}

// FullMembers returns the members whose disks this leader knows to be full. The result is current,
// because a full follower sends a new report for each heartbeat or AppendEntries.
func (t *Tracker) FullMembers() (full []node.ID) {
	if t.member.IsDiskFull() {
		full = append(full, t.member.Config.ID)
	}
	for id, report := range t.reports {
		if t.isFull(report) {
			full = append(full, id)
		}
	}
	slices.Sort(full)
	return full
}

func (t *Tracker) hasMajorityWithout(isExcluded func(spaceReport) bool) bool {
	return t.quorumValue(func(p *node.PeerStatus) int64 {
		if isExcluded(t.reports[p.ID]) {
			return 0
		}
		return 1
	}) > 0
}
