package raftstatus

import "example.com/raftactor/raftpb"

// A Fault is the reason why a member does not work. All code that counts voters or chooses among
// members uses [FaultOf], so that the results agree.
type Fault int

// The faults are ordered from mild to severe. The faults after MachineStalled keep a voter from
// storing new commands. Among those, the faults that end without a repair come first.
const (
	NoFault Fault = iota
	// Disconnected: the voter counts for a majority, but lacks the connection to a voter that the
	// leader reaches. So it may be unable to replace the leader.
	Disconnected
	// Distant: the voter counts for the current leader's majority, but its round trip is too long to
	// help elect a new leader.
	Distant
	// MachineStalled: the voter still counts for a majority, but cannot serve as the leader. Its
	// state machine hangs, is far behind, or differs from the state of a majority.
	MachineStalled
	// LogBehind: the voter would take too long to receive the entries that precede a new one, for
	// example over a slow link.
	LogBehind
	// NeedsSnapshot: the voter accepts no entries until it has received the leader's snapshot.
	NeedsSnapshot
	DiskFull
	DiskStalled
	// ActorStalled: the voter's raft actor has stopped handling its messages.
	ActorStalled
	// Absent: the voter has stopped, does not answer, or answers with a different incarnation than
	// the group expects.
	Absent
)

// Stores reports whether a voter with this fault counts for a majority.
func (f Fault) Stores() bool { return f <= MachineStalled }

// Applies reports whether a voter with this fault also applies new commands in time.
func (f Fault) Applies() bool { return f <= Distant }

// FaultOf returns the fault of member m, which is listed in the status view. own is the member's
// own status, which is more recent than a leader's knowledge, or nil.
func FaultOf(view *raftpb.Status, m *raftpb.MemberInfo, own *raftpb.Status) Fault {
	isSilent := own == nil
	if view.Role == raftpb.Status_LEADER {
		isSilent = m.Contact != raftpb.MemberInfo_REACHABLE
	}
	switch {
	case Has(own, raftpb.Problem_STORAGE_STALLED):
		return DiskStalled
	case Has(own, raftpb.Problem_STALLED):
		return ActorStalled
	case isSilent, Has(own, raftpb.Problem_STOPPED), HasLostStorage(m, own):
		return Absent
	case HasFullDisk(own),
		own == nil && m.DiskStalled && Has(view, raftpb.Problem_DISK_FULL):
		return DiskFull
	case own == nil && m.DiskStalled:
		return DiskStalled
	case m.State == raftpb.MemberInfo_SNAPSHOT:
		return NeedsSnapshot
	case m.LogBehind, isCatchingUp(view, m, own):
		return LogBehind
	case m.MachineStalled, Has(own, raftpb.Problem_MACHINE_STALLED), IsOutvoted(own):
		return MachineStalled
	case m.Distant:
		return Distant
	case m.DisconnectedVoters > 0:
		return Disconnected
	}
	return NoFault
}

// OwnFault returns the fault that a member's own status shows, without the view of its leader.
func OwnFault(own *raftpb.Status) Fault {
	m := &raftpb.MemberInfo{Incarnation: own.Incarnation}
	return FaultOf(&raftpb.Status{}, m, own)
}

// IsMachineLate reports whether a member's state machine has had work for a second, and made no
// progress. That is no fault yet, but the earliest sign of one.
func IsMachineLate(own *raftpb.Status) bool { return own.MachineStalledMs >= 1000 }

// isCatchingUp reports whether a member lacks committed entries, and knows that it is behind. This
// check is needed because a new leader has not yet measured how far the member lags.
func isCatchingUp(view *raftpb.Status, m *raftpb.MemberInfo, own *raftpb.Status) bool {
	return view.Role == raftpb.Status_LEADER && Has(own, raftpb.Problem_CATCHING_UP) &&
		max(m.MatchIndex, own.LastIndex) < view.CommitIndex
}

// HasLostStorage reports whether a member answers with a different incarnation than the group
// expects. It compares the incarnations if both are known, and looks at the member's problems only
// otherwise.
func HasLostStorage(m *raftpb.MemberInfo, own *raftpb.Status) bool {
	if own != nil && m.Incarnation != 0 {
		return m.Incarnation != own.Incarnation
	}
	return Has(own, raftpb.Problem_STORAGE_OUTDATED, raftpb.Problem_INCARNATION_REJECTED)
}

// A Tally counts the voters of a group. A group works while a majority of them stores commands, and
// one of these also applies them.
type Tally struct {
	Voters   int
	Running  int // voters that are not Absent
	Storing  int // voters that store commands; see [Fault.Stores]
	Applying int // voters that also apply them in time; see [Fault.Applies]
	Eligible int // voters that apply commands, and could be elected
	Electing int // voters that store commands, and whose votes arrive in time
	Copies   int // voters known to store the leader's log; see [IsCopy]
}

// IsCopy reports whether m is a voter that is known to store the leader's log. The lack of a fault
// is not enough: a new leader has found no faults yet, but is still probing for the end of each
// log.
func IsCopy(leader *raftpb.Status, m *raftpb.MemberInfo) bool {
	return isCopy(m, FaultOf(leader, m, nil))
}

// IsUpToDate reports whether a voter or a learner stores the leader's log, including the last
// membership change. The second condition matters because a leader notices a loss late: a member
// that was lost before that change may show no fault, but lacks the entry.
func IsUpToDate(leader *raftpb.Status, m *raftpb.MemberInfo) bool {
	return FaultOf(leader, m, nil).Stores() && m.MatchIndex >= leader.MembersIndex
}

func isCopy(m *raftpb.MemberInfo, f Fault) bool {
	return m.Voter && f.Stores() && m.State != raftpb.MemberInfo_PROBE
}

// add counts a voter with its fault.
func (t *Tally) add(m *raftpb.MemberInfo, f Fault) {
	t.Voters++
	if f != Absent {
		t.Running++
	}
	if f.Stores() {
		t.Storing++
	}
	if f.Stores() && !m.Distant {
		t.Electing++
	}
	if isCopy(m, f) {
		t.Copies++
	}
	if f.Applies() {
		t.Applying++
	}
	if f == NoFault {
		t.Eligible++
	}
}

// Needed returns the size of a majority.
func (t Tally) Needed() int { return t.Voters/2 + 1 }

// Spare returns the number of voters that the group may lose, whichever they are. It is negative if
// the group does not work.
func (t Tally) Spare() int {
	forElections := min(t.Electing-t.Needed(), t.Eligible-1)
	return min(t.Storing-t.Needed(), t.Applying-1, max(forElections, 0))
}
