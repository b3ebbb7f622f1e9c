package core

import (
	"fmt"
	"slices"
	"sync"

	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/raftpb"
)

// Problems are the problems that the parts of a member have reported, one of each kind.
type Problems struct {
	mu       sync.Mutex
	problems []*raftpb.Problem // guarded by mu
}

func (p *Problems) All() []*raftpb.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.problems)
}

// Find returns the problem of a kind, or nil.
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

// Report adds a problem to the status, and replaces one of the same kind.
func (p *Problems) Report(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) {
	p.Set(NewProblem(kind, member, format, args...))
}

func (p *Problems) Set(problem *raftpb.Problem) {
	p.Resolve(problem.Kind)
	p.mu.Lock()
	p.problems = append(p.problems, problem)
	p.mu.Unlock()
}

// Resolve removes a problem from the status.
func (p *Problems) Resolve(kind raftpb.Problem_Kind) {
	p.mu.Lock()
	p.problems = slices.DeleteFunc(p.problems, func(p *raftpb.Problem) bool {
		return p.Kind == kind
	})
	p.mu.Unlock()
}

func NewProblem(
	kind raftpb.Problem_Kind, member uint64, format string, args ...any,
) *raftpb.Problem {
	return &raftpb.Problem{
		Kind: kind, Member: member, Detail: stats.WireText(fmt.Sprintf(format, args...)),
	}
}
