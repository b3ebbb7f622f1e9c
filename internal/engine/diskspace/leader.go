package diskspace

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// makingRoom rejects a command while there may soon be room. Clients try again.
var makingRoom = reject.Overloaded("a disk has little space: its store is making more, or the " +
	"leader waits for a successor that has space")

// Reserve takes the room for a command at the leader, or returns its rejection.
func (d *Tracker) Reserve(command []byte, isFirstOfTurn bool) *raftpb.Rejected {
	storage := d.Disk.Shared
	if isFirstOfTurn {
		d.ownBytes, d.majorityBytes = math.MaxInt64, d.majorityRoom()
		if storage != nil {
			d.ownBytes, _ = storage.Room()
		}
	}
	bytes := int64(entryBytes + len(command))
	if bytes <= min(d.ownBytes, d.majorityBytes) {
		d.ownBytes -= bytes
		d.majorityBytes -= bytes
		return nil
	}
	// Volumes often fill up together, and an operator has to learn of all at once.
	d.askFollowers(bytes)
	isFull := func(r roomReport) bool { return d.isFull(r) && r.FreeBytes < bytes }
	switch {
	case bytes > d.ownBytes && storage.NeedRoom(bytes) && !d.expectsSuccessor(bytes):
		return d.noSpace(append(d.followersWithout(bytes), d.Config.ID), command)
	case bytes <= d.ownBytes && !d.hasMajorityWithout(isFull):
		return d.noSpace(d.followersWithout(bytes), command)
	}
	return makingRoom
}

func (d *Tracker) noSpace(members []node.ID, command []byte) *raftpb.Rejected {
	slices.Sort(members)
	names := make([]string, len(members))
	for i, id := range members {
		names[i] = fmt.Sprint("member ", id)
	}
	return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED,
		"no space for a command of %d bytes on the disk of %s: %s", len(command),
		strings.Join(names, " and "), Remedy)
}

// majorityRoom returns the room that enough followers have to commit a command.
func (d *Tracker) majorityRoom() int64 {
	if len(d.reports) == 0 {
		return math.MaxInt64
	}
	room := d.roomOfMajority(func(p *node.PeerStatus) int64 {
		if report, exists := d.reports[p.ID]; exists {
			return report.FreeBytes
		}
		if p.Match == 0 {
			return 0 // a new leader does not know yet whether it is down
		}
		return math.MaxInt64
	})
	return room - int64(d.Node.Status().UncommittedBytes)
}

// roomOfMajority returns the highest room that enough live followers have for a majority.
func (d *Tracker) roomOfMajority(roomOf func(*node.PeerStatus) int64) int64 {
	s := d.Node.Status()
	d.sorted = d.sorted[:0]
	for i := range s.Peers {
		if p := &s.Peers[i]; d.isLiveVoter(p) {
			d.sorted = append(d.sorted, roomOf(p))
		}
	}
	needed := s.Configuration.VoterCount()/2 + 1
	if s.Configuration.IsVoter(d.Config.ID) {
		needed--
	}
	if needed == 0 || needed > len(d.sorted) {
		return math.MaxInt64 // room is not what the group lacks
	}
	slices.Sort(d.sorted)
	return d.sorted[len(d.sorted)-needed]
}

func (d *Tracker) isLiveVoter(p *node.PeerStatus) bool {
	return p.Active && d.Node.Configuration().IsVoter(p.ID)
}

// askFollowers asks the followers with little room to make enough for a command.
func (d *Tracker) askFollowers(bytes int64) {
	for id := range d.reports {
		if _, isMember := d.Node.Configuration().Member(id); !isMember {
			delete(d.reports, id)
			continue
		}
		if d.askedAt != d.Clock {
			d.outbox.Envelope(id).Room = &node.DiskRoom{WantedBytes: bytes}
		}
	}
	d.askedAt = d.Clock
}

// followersWithout returns the live voters whose last report has less room than so many bytes.
func (d *Tracker) followersWithout(bytes int64) (lacking []node.ID) {
	for _, p := range d.Node.Status().Peers {
		report, hasLittleRoom := d.reports[p.ID]
		if hasLittleRoom && report.FreeBytes < bytes && d.isLiveVoter(&p) {
			lacking = append(lacking, p.ID)
		}
	}
	return lacking
}

func (d *Tracker) isFull(r roomReport) bool {
	return r.IsFull && d.Clock-r.receivedAt <= d.Ticks(reportLife)
}

// FullMembers returns the members whose disks this leader knows to be full. Each message to such a
// follower renews its report.
func (d *Tracker) FullMembers() (full []node.ID) {
	if d.IsDiskFull() {
		full = append(full, d.Config.ID)
	}
	for id, report := range d.reports {
		if d.isFull(report) {
			full = append(full, id)
		}
	}
	slices.Sort(full)
	return full
}

func (d *Tracker) hasMajorityWithout(isExcluded func(roomReport) bool) bool {
	return d.roomOfMajority(func(p *node.PeerStatus) int64 {
		if isExcluded(d.reports[p.ID]) {
			return 0
		}
		return 1
	}) > 0
}
