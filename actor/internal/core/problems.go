package core

import (
	"fmt"
	"slices"
	"sync"

	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/raftpb"
)

// Problems stores the problems that a member's components have reported for its status, at most one
// problem of each kind. Any goroutine may read the problems.
type Problems struct {
	mu       sync.Mutex
	problems []*raftpb.Problem // guarded by mu
}

// All returns the current problems in a new slice.
func (p *Problems) All() []*raftpb.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.problems)
}

// Find returns the problem of the given kind, or nil.
func (p *Problems) Find(kind raftpb.Problem_Kind) *raftpb.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, problem := range p.problems {
		if problem.Kind == kind {
			return problem
		}
	}
	return nil
}

// Report creates a problem with [NewProblem], and stores it with Set.
func (p *Problems) Report(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) {
	p.Set(NewProblem(kind, member, format, args...))
}

// Set adds a problem, and replaces any earlier problem of the same kind.
func (p *Problems) Set(problem *raftpb.Problem) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(problem.Kind)
	p.problems = append(p.problems, problem)
}

// Resolve removes the problem of the given kind, if there is one.
func (p *Problems) Resolve(kind raftpb.Problem_Kind) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(kind)
}

// remove is called with mu held.
func (p *Problems) remove(kind raftpb.Problem_Kind) {
	p.problems = slices.DeleteFunc(p.problems, func(p *raftpb.Problem) bool {
		return p.Kind == kind
	})
}

// NewProblem returns a problem with a formatted detail text. member is the ID of the member that
// the problem refers to, or zero.
func NewProblem(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) *raftpb.Problem {
	return &raftpb.Problem{
		Kind: kind, Member: member, Detail: stats.WireText(fmt.Sprintf(format, args...)),
	}
}
