package raft

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"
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
	kind   Problem_Kind
	causes []Problem_Kind
}{
	{Problem_DISK_FULL, nil},
	{Problem_DISK_NEARLY_FULL, []Problem_Kind{Problem_DISK_FULL}},
	{Problem_STORAGE_STALLED, []Problem_Kind{Problem_DISK_FULL}},
	{Problem_SNAPSHOT_FAILED, nil}, // it can also fill the disk, so its reporter names the cause
	{Problem_DIVERGED, nil},        // an outvoted member need not name a peer with other results
	{Problem_REPLICATION_STALLED, holdUpsAnd()},
	{Problem_CATCHING_UP, holdUpsAnd(Problem_MACHINE_STALLED, Problem_REPLICATION_STALLED)},
	{Problem_MACHINE_BEHIND, holdUpsAnd(Problem_MACHINE_STALLED, Problem_CATCHING_UP)},
	{Problem_AWAITING_VOTE, []Problem_Kind{Problem_CATCHING_UP}},
	{Problem_NO_LEADER, []Problem_Kind{
		Problem_SUPERSEDED, Problem_REMOVED, Problem_STORAGE_OUTDATED, Problem_INCARNATION_REJECTED,
		Problem_FOUNDING, Problem_TRANSPORT, Problem_AWAITING_VOTE, Problem_REPLICATION_STALLED,
	}},
	{Problem_OVERLOADED, backlogCausesAnd()},
	{Problem_QUEUE_NEARLY_FULL, backlogCausesAnd(Problem_OVERLOADED)},
}

// holdUpsAnd returns the kinds that keep a member from storing entries, and more.
func holdUpsAnd(more ...Problem_Kind) []Problem_Kind {
	kinds := []Problem_Kind{Problem_STALLED, Problem_DISK_FULL, Problem_STORAGE_STALLED}
	return append(kinds, more...)
}

// backlogCausesAnd returns the kinds that make requests wait, and more.
func backlogCausesAnd(more ...Problem_Kind) []Problem_Kind {
	kinds := holdUpsAnd(Problem_MACHINE_STALLED, Problem_NO_LEADER, Problem_REPLICATION_STALLED,
		Problem_CATCHING_UP, Problem_MACHINE_BEHIND)
	return append(kinds, more...)
}

// withCauses returns the problems of a member, with Cause set in those that another one explains.
// A Cause in the argument is a suspicion of the problem's reporter, which counts only if the member
// has such a problem. The argument does not change: the parts of the member keep their problems.
func withCauses(problems []*Problem) []*Problem {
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
func rootCause(effect *Problem, suspects []Problem_Kind, problems []*Problem) Problem_Kind {
	for _, kind := range suspects {
		for _, p := range problems {
			if p.Kind == kind && canExplain(p, effect) {
				return cmp.Or(p.Cause, p.Kind)
			}
		}
	}
	return Problem_KIND_UNSPECIFIED
}

// canExplain reports whether a problem of a suspected kind is about the right member.
func canExplain(cause, effect *Problem) bool {
	switch cause.Kind {
	case effect.Kind: // a member that has the trouble itself need not report that of another
		return cause.Member == 0 && effect.Member != 0
	case Problem_DISK_FULL: // its own disk
		return cause.Member == 0
	case Problem_TRANSPORT: // the leader cannot reach it; a certificate may only expire soon
		return cause.Member != 0
	}
	return true
}
