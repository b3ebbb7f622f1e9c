package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	local "example.com/raftactor/internal/member"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/wire/rafterr"
)

const (
	// reasonsMax limits the lines in the reply to a probe.
	reasonsMax = 20
	// comparisonTimeout limits how long a probe waits for the statuses of a group's members,
	// including its own member. It is short, because the default timeout of a probe in Kubernetes
	// is a second.
	comparisonTimeout = 400 * time.Millisecond
)

// A probe is one request to /livez or /readyz.
type probe struct {
	// problem is raft.ErrNotLive or raft.ErrNotReady.
	problem error
	// system is nil unless the handler serves all groups of an actor system.
	system   *actor.ActorSystem
	passed   []Group
	troubles []trouble
	silent   group.Silence
}

// A trouble is a group whose Health matches the error that the probe checks for.
type trouble struct {
	group Group
	err   error
	// isExcused is true if the trouble does not fail the probe of the whole process.
	isExcused bool
}

// probe returns a handler that fails if a group's Health matches problem. For the probe of a whole
// process, package verdict decides which unhealthy groups count.
func (h *handler) probe(problem error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), probeTimeout)
		defer cancel()
		p := &probe{problem: problem, system: h.groups.system}
		if r.FormValue("group") == "" {
			p.check(ctx, h.groups.members()...)
			p.excuse(ctx)
			p.checkReopened()
		} else if g := h.find(w, r); g != nil {
			p.check(ctx, g)
		} else {
			return
		}
		if len(p.troubles) > 0 {
			reasons := p.reasons(func(group string) bool { return h.showsDetails(r, group) })
			http.Error(w, printable.Text(reasons), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}

// check adds each group to troubles or to passed, depending on its health.
func (p *probe) check(ctx context.Context, groups ...*watcher) {
	for _, g := range groups {
		switch err := g.group.Health(ctx); {
		case g.isGone():
		case errors.Is(err, p.problem):
			p.troubles = append(p.troubles, trouble{group: g.group, err: err})
		default:
			p.passed = append(p.passed, g.group)
		}
	}
}

// checkReopened fails the probe if a repair of the store has emptied groups, and the program has
// not opened them again.
func (p *probe) checkReopened() {
	if p.system == nil {
		return
	}
	if err := local.CheckReopened(p.system); errors.Is(err, p.problem) {
		p.troubles = append(p.troubles, trouble{err: err})
	}
}

// excuse removes the unhealthy groups that should not fail the probe of a whole process, for
// example because all members of the group have the same problem. It stops examining groups once
// one of them fails the probe.
func (p *probe) excuse(ctx context.Context) {
	servesNothing := p.problem == raft.ErrNotReady && len(p.passed) == 0
	if len(p.troubles) == 0 || servesNothing {
		return
	}
	hasPeers := p.problem == raft.ErrNotReady && p.hasPeers(ctx)
	var isDecided atomic.Bool
	parallel.Each(len(p.troubles), surveyorsMax, func(k int) {
		if isDecided.Load() || ctx.Err() != nil {
			return
		}
		t := &p.troubles[k]
		t.isExcused = !p.failsProcess(ctx, briefly(t.group), hasPeers)
		if !t.isExcused {
			isDecided.Store(true)
		}
	})
	p.troubles = slices.DeleteFunc(p.troubles, func(t trouble) bool { return t.isExcused })
}

// failsProcess reports whether an unhealthy member should fail the probe of the whole process. It
// decides by comparing the member with the other members of its group.
func (p *probe) failsProcess(ctx context.Context, g Group, hasPeers bool) bool {
	ctx, cancel := context.WithTimeout(ctx, comparisonTimeout)
	defer cancel()
	own, failed, _ := lastStatus(ctx, g)
	switch {
	case own == nil:
		return true
	case hasPeers && p.system != nil && local.AwaitsSilentGroup(p.system, own):
		return false
	case p.problem == raft.ErrNotReady:
		return surveyFrom(ctx, g, own, &p.silent).FailsReadiness(hasPeers) && staysUnready(ctx, g)
	case failed == nil: // its raft actor hangs
		return true
	}
	return surveyFrom(ctx, g, own, &p.silent).
		FailsLiveness(rafterr.FailureOf(failed), failed.IsDurable, len(p.passed) > 0)
}

// staysUnready reports whether a member remains unready until ctx is done. Even among equally slow
// members, one becomes ready a moment before the others, which must not fail their probes.
func staysUnready(ctx context.Context, g Group) bool {
	for range retry.Attempts(ctx, group.PauseMin, comparisonTimeout/8) {
		if !errors.Is(g.Health(ctx), raft.ErrNotReady) {
			return false
		}
	}
	return true
}

// hasPeers reports whether any group that has passed the probe has a voter in another process.
func (p *probe) hasPeers(ctx context.Context) bool {
	return slices.ContainsFunc(p.passed, func(g Group) bool {
		s, _ := briefly(g).Status(ctx)
		return slices.ContainsFunc(raftstatus.Voters(s), func(m *raft.MemberInfo) bool {
			return m.Address != "" && m.Address != s.Address
		})
	})
}

// reasons returns a line for each trouble. A trouble without a group only names groups.
func (p *probe) reasons(showsDetails func(group string) bool) string {
	lines, isRedacted := make([]string, len(p.troubles)), false
	for i, t := range p.troubles {
		lines[i] = t.err.Error()
		if t.group != nil && !showsDetails(t.group.Name()) {
			lines[i], isRedacted = redactHealth(t.group.Name(), t.err, p.problem), true
		}
	}
	slices.Sort(lines)
	if more := len(lines) - reasonsMax; more > 0 {
		lines = append(lines[:reasonsMax], fmt.Sprintf("and %d more", more))
	}
	if isRedacted {
		lines = append(lines, seeDetails)
	}
	return strings.Join(lines, "\n")
}
