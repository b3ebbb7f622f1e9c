package divergence

import (
	"fmt"
	"slices"
	"sync"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// otherProgramsNote is listed in Status.Notes and not in Status.Problems, because each deployment
// mixes executables for a while, and an operator may mix processor types on purpose.
const otherProgramsNote = "the voters %v run a different executable or Version, so this member " +
	"compares no states with them, and a member with a wrong state may keep serving: unless a " +
	"deployment is under way, run one build on all members, which needs one processor type"

// otherPrograms lists the peers whose last state hash came from a different executable or version.
// It is safe for concurrent use.
type otherPrograms struct {
	mu    sync.Mutex
	peers map[node.ID]node.Incarnation // guarded by mu
}

// record records the sender of a state hash, and forgets the peers that are no longer members.
func (o *otherPrograms) record(v peerValue, isMember func(node.ID, node.Incarnation) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for id, incarnation := range o.peers {
		if id == v.peer || !isMember(id, incarnation) {
			delete(o.peers, id)
		}
	}
	if v.isOtherProgram {
		if o.peers == nil {
			o.peers = map[node.ID]node.Incarnation{}
		}
		o.peers[v.peer] = v.incarnation
	}
}

// notes returns a status note that names the voters among members that run a different executable
// or version, or nil if there are none. Only voters count, because only their hashes can prove that
// a member's state is wrong.
func (o *otherPrograms) notes(members []*raftpb.MemberInfo) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var voters []uint64
	for _, m := range members {
		incarnation, isOther := o.peers[node.ID(m.Id)]
		if isOther && m.Voter && (m.Incarnation == 0 || m.Incarnation == uint64(incarnation)) {
			voters = append(voters, m.Id)
		}
	}
	if len(voters) == 0 {
		return nil
	}
	slices.Sort(voters)
	return []string{fmt.Sprintf(otherProgramsNote, voters)}
}
