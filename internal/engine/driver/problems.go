package driver

import (
	"fmt"
	"slices"
	"sync"

	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/raftpb"
)

// reportedProblems are the problems that the parts of a member have reported, one of each kind.
type reportedProblems struct {
	mu       sync.Mutex
	problems []*raftpb.Problem // guarded by mu
}

func (p *reportedProblems) all() []*raftpb.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.problems)
}

func (p *reportedProblems) has(kind raftpb.Problem_Kind) bool { return p.find(kind) != nil }

// find returns the problem of a kind, or nil.
func (p *reportedProblems) find(kind raftpb.Problem_Kind) *raftpb.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range p.problems {
		if problem.Kind == kind {
			return problem
		}
	}
	return nil
}

// report adds a problem to the status, and replaces one of the same kind.
func (p *reportedProblems) report(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) {
	p.set(newProblem(kind, member, format, args...))
}

// reportEffect is report for a problem that may be the effect of another: see [withCauses].
func (p *reportedProblems) reportEffect(
	kind, suspect raftpb.Problem_Kind, format string, args ...any,
) {
	problem := newProblem(kind, 0, format, args...)
	problem.Cause = suspect
	p.set(problem)
}

func (p *reportedProblems) set(problem *raftpb.Problem) {
	p.resolve(problem.Kind)
	p.mu.Lock()
	p.problems = append(p.problems, problem)
	p.mu.Unlock()
}

// resolve removes a problem from the status.
func (p *reportedProblems) resolve(kind raftpb.Problem_Kind) {
	p.mu.Lock()
	p.problems = slices.DeleteFunc(p.problems, func(p *raftpb.Problem) bool {
		return p.Kind == kind
	})
	p.mu.Unlock()
}

// exclusionReason returns the reason why the member does not belong to the group, or "".
func (p *reportedProblems) exclusionReason() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range p.problems {
		if problem.Kind == raftpb.Problem_REMOVED ||
			problem.Kind == raftpb.Problem_INCARNATION_REJECTED {
			return problem.Detail
		}
	}
	return ""
}

func newProblem(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) *raftpb.Problem {
	return &raftpb.Problem{
		Kind: kind, Member: member, Detail: stats.WireText(fmt.Sprintf(format, args...)),
	}
}
