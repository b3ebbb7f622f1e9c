package health

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

// One fault often holds up several parts of a member, and each of them reports a problem: a full
// disk also fails snapshots, and makes the member fall behind. An operator needs only the cause.
// But programs and older members read each kind, and it may be an effect that makes the member
// unready. So the status keeps all problems, each effect names its cause, and reports for people
// omit the effects.

// knownEffects lists the kinds of problems that others explain, with the likeliest cause first. A
// kind comes after all its causes, so no two problems hide each other. A pair belongs here only if
// the cause has to be repaired in any case: an effect with another reason shows after that repair.
var knownEffects = []struct {
	kind   raftpb.Problem_Kind
	causes []raftpb.Problem_Kind
}{
	{raftpb.Problem_DISK_FULL, nil},
	{raftpb.Problem_DISK_NEARLY_FULL, []raftpb.Problem_Kind{raftpb.Problem_DISK_FULL}},
	{raftpb.Problem_STORAGE_STALLED, []raftpb.Problem_Kind{raftpb.Problem_DISK_FULL}},
	// it can also fill the disk, so its reporter names the cause
	{raftpb.Problem_SNAPSHOT_FAILED, nil},
	// an outvoted member need not name a peer with other results
	{raftpb.Problem_DIVERGED, nil},
	{raftpb.Problem_REPLICATION_STALLED, holdUpsAnd()},
	{
		raftpb.Problem_CATCHING_UP,
		holdUpsAnd(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_REPLICATION_STALLED),
	},
	{
		raftpb.Problem_MACHINE_BEHIND,
		holdUpsAnd(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_CATCHING_UP),
	},
	{raftpb.Problem_AWAITING_VOTE, []raftpb.Problem_Kind{raftpb.Problem_CATCHING_UP}},
	{raftpb.Problem_NO_LEADER, []raftpb.Problem_Kind{
		raftpb.Problem_SUPERSEDED, raftpb.Problem_REMOVED, raftpb.Problem_STORAGE_OUTDATED,
		raftpb.Problem_INCARNATION_REJECTED, raftpb.Problem_FOUNDING, raftpb.Problem_TRANSPORT,
		raftpb.Problem_AWAITING_VOTE, raftpb.Problem_REPLICATION_STALLED,
	}},
	{raftpb.Problem_OVERLOADED, backlogCausesAnd()},
	{raftpb.Problem_QUEUE_NEARLY_FULL, backlogCausesAnd(raftpb.Problem_OVERLOADED)},
}

// holdUpsAnd returns the kinds that keep a member from storing entries, and more.
func holdUpsAnd(more ...raftpb.Problem_Kind) []raftpb.Problem_Kind {
	kinds := []raftpb.Problem_Kind{
		raftpb.Problem_STALLED, raftpb.Problem_DISK_FULL, raftpb.Problem_STORAGE_STALLED,
	}
	return append(kinds, more...)
}

// backlogCausesAnd returns the kinds that make requests wait, and more.
func backlogCausesAnd(more ...raftpb.Problem_Kind) []raftpb.Problem_Kind {
	kinds := holdUpsAnd(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_NO_LEADER,
		raftpb.Problem_REPLICATION_STALLED,
		raftpb.Problem_CATCHING_UP, raftpb.Problem_MACHINE_BEHIND)
	return append(kinds, more...)
}

// withCauses returns the problems of a member, with Cause set in those that another one explains.
// A Cause in the argument is a suspicion of the problem's reporter, which counts only if the member
// has such a problem. The argument does not change: the parts of the member keep their problems.
func withCauses(problems []*raftpb.Problem) []*raftpb.Problem {
	problems = slices.Clone(problems)
	for _, effect := range knownEffects {
		for k, p := range problems {
			if p.Kind != effect.kind {
				continue
			}
			suspects := append(slices.Clip(effect.causes), p.Cause, p.Kind)
			problems[k] = proto.CloneOf(p)
			problems[k].Cause = rootCause(p, suspects, problems)
		}
	}
	return problems
}

// rootCause returns the cause behind the first of the suspects that explains a problem, or zero.
func rootCause(
	effect *raftpb.Problem, suspects []raftpb.Problem_Kind, problems []*raftpb.Problem,
) raftpb.Problem_Kind {
	for _, kind := range suspects {
		for _, p := range problems {
			if p.Kind == kind && canExplain(p, effect) {
				return cmp.Or(p.Cause, p.Kind)
			}
		}
	}
	return raftpb.Problem_KIND_UNSPECIFIED
}

// canExplain reports whether a problem of a suspected kind is about the right member.
func canExplain(cause, effect *raftpb.Problem) bool {
	switch cause.Kind {
	case effect.Kind: // a member that has the trouble itself need not report that of another
		return cause.Member == 0 && effect.Member != 0
	case raftpb.Problem_DISK_FULL: // its own disk
		return cause.Member == 0
	case raftpb.Problem_TRANSPORT: // the leader cannot reach it; a certificate may only expire soon
		return cause.Member != 0
	}
	return true
}
