package actortest

import (
	"errors"
	"slices"
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Unwell wants a member to have exactly these problems, and returns them.
func (f *Fixture) Unwell(id node.ID, want ...raftpb.Problem_Kind) []*raftpb.Problem {
	f.Helper()
	err := Health(f.Context(), f.System, f.PIDs[id])
	if len(want) == 0 {
		if err != nil {
			f.Fatalf("got %v, want nothing to be wrong", err)
		}
		return nil
	}
	problems := ProblemsOf(err)
	if problems == nil {
		f.Fatalf("got %v, want %v", err, want)
	}
	var got []raftpb.Problem_Kind
	for _, p := range problems {
		got = append(got, p.Kind)
		isEffect := p.Cause != raftpb.Problem_KIND_UNSPECIFIED
		if strings.Contains(err.Error(), p.Detail) == isEffect || p.Detail == "" {
			f.Errorf("got the text %q, want %q in it unless it is an effect: %v", err, p.Detail,
				p.Cause)
		}
	}
	if !slices.Equal(got, want) {
		f.Fatalf("got %v, want %v", got, want)
	}
	return problems
}

// Bad wants the member to be live and ready, or not.
func (f *Fixture) Bad(id node.ID, live, ready bool) {
	f.Helper()
	err := Health(f.Context(), f.System, f.PIDs[id])
	if errors.Is(err, ErrNotLive) == live || errors.Is(err, ErrNotReady) == ready {
		f.Errorf("%v: live should be %v, and ready %v", err, live, ready)
	}
}
