package health

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

// One fault often causes several problems. For example, a full disk also fails snapshots, and makes
// the member fall behind. An operator needs only the cause.
//
// The status cannot simply drop the effects. Programs look for specific kinds of problems, and an
// effect may be the reason why the member is not ready. Instead, each effect names its cause in
// Problem.Cause, and only the reports for operators omit the effects.

// knownEffects lists the possible causes of each kind of problem, the likeliest first. A kind's row
// comes after the rows of its causes, so two problems never hide each other.
//
// A wrongly guessed cause hides an unrelated problem from the operator. Therefore add only causes
// that the operator must repair anyway. The hidden problem then reappears after the repair.
var knownEffects = []struct {
	kind   raftpb.Problem_Kind
	causes []raftpb.Problem_Kind
}{
	{raftpb.Problem_DISK_FULL, nil},
	{raftpb.Problem_DISK_NEARLY_FULL, []raftpb.Problem_Kind{raftpb.Problem_DISK_FULL}},
	{raftpb.Problem_STORAGE_STALLED, []raftpb.Problem_Kind{raftpb.Problem_DISK_FULL}},
	// Failing snapshots can be the effect or the cause of a full disk, so package snapshots sets
	// Problem.Cause itself.
	{raftpb.Problem_SNAPSHOT_FAILED, nil},
	// A status can contain several DIVERGED problems: this member's state differs from the
	// majority's state, and its results differ from a peer's results or from its own earlier ones.
	// The wrong state causes the different results. The row lists no cause, because withCauses
	// always tries a problem's own kind.
	{raftpb.Problem_DIVERGED, nil},
	{raftpb.Problem_REPLICATION_STALLED, writeStallCauses()},
	{
		raftpb.Problem_CATCHING_UP,
		writeStallCauses(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_REPLICATION_STALLED),
	},
	{
		raftpb.Problem_MACHINE_BEHIND,
		writeStallCauses(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_CATCHING_UP),
	},
	{raftpb.Problem_AWAITING_VOTE, []raftpb.Problem_Kind{raftpb.Problem_CATCHING_UP}},
	{raftpb.Problem_NO_LEADER, []raftpb.Problem_Kind{
		raftpb.Problem_SUPERSEDED, raftpb.Problem_REMOVED, raftpb.Problem_STORAGE_OUTDATED,
		raftpb.Problem_INCARNATION_REJECTED, raftpb.Problem_FOUNDING, raftpb.Problem_TRANSPORT,
		raftpb.Problem_AWAITING_VOTE, raftpb.Problem_REPLICATION_STALLED,
	}},
	{raftpb.Problem_OVERLOADED, backlogCauses()},
	{raftpb.Problem_QUEUE_NEARLY_FULL, backlogCauses(raftpb.Problem_OVERLOADED)},
}

// writeStallCauses returns the kinds of problems that keep a member from storing entries, followed
// by the given kinds.
func writeStallCauses(more ...raftpb.Problem_Kind) []raftpb.Problem_Kind {
	kinds := []raftpb.Problem_Kind{
		raftpb.Problem_STALLED, raftpb.Problem_DISK_FULL, raftpb.Problem_STORAGE_STALLED,
	}
	return append(kinds, more...)
}

// backlogCauses returns the kinds of problems that make requests wait, followed by the given kinds.
func backlogCauses(more ...raftpb.Problem_Kind) []raftpb.Problem_Kind {
	kinds := writeStallCauses(raftpb.Problem_MACHINE_STALLED, raftpb.Problem_NO_LEADER,
		raftpb.Problem_REPLICATION_STALLED,
		raftpb.Problem_CATCHING_UP, raftpb.Problem_MACHINE_BEHIND)
	return append(kinds, more...)
}

// withCauses returns a copy of problems, with Cause set in each problem that a different problem
// explains. A Cause that is already set is only a guess, and counts only if the list contains a
// problem of that kind. The input is not modified, because the reporting packages still use it.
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

// rootCause returns the kind of problem that ultimately explains effect, or KIND_UNSPECIFIED. It
// tries the suspects in order. For example, if effect is explained by STORAGE_STALLED, whose own
// Cause is DISK_FULL, the result is DISK_FULL.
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

// canExplain reports whether cause concerns the right member to explain effect. Problem.Member is
// zero if the problem names no peer.
func canExplain(cause, effect *raftpb.Problem) bool {
	switch cause.Kind {
	case effect.Kind:
		// A local problem explains a problem of the same kind that names a peer.
		return cause.Member == 0 && effect.Member != 0
	case raftpb.Problem_DISK_FULL:
		// Only the local disk counts, not a peer's disk.
		return cause.Member == 0
	case raftpb.Problem_TRANSPORT:
		// A transport problem counts if it names a member, such as a leader that cannot reach this
		// member. Other transport problems may only warn that a certificate expires soon.
		return cause.Member != 0
	}
	return true
}
