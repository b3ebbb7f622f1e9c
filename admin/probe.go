package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/printable"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
)

// reasonsMax limits the lines in the reply to a probe.
const reasonsMax = 20

// A failure is a group that fails a probe.
type failure struct {
	group Group
	err   error
	// isIncurable: the effect of a failed probe would not cure it.
	isIncurable bool
}

// probe returns a handler that fails if a group has a problem of this kind. A probe of the whole
// process ignores problems that neither a restart nor another process can cure.
func (h *handler) probe(problem error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(raftstatus.Brief(r.Context()), probeTimeout)
		defer cancel()
		var groups []*watcher
		isOfProcess := r.FormValue("group") == ""
		if isOfProcess {
			groups = h.groups.members()
		} else if g := h.find(w, r); g != nil {
			groups = []*watcher{g}
		} else {
			return
		}
		var passed []Group
		var failures []failure
		for _, g := range groups {
			switch err := g.group.Health(ctx); {
			case g.isGone():
			case errors.Is(err, problem):
				failures = append(failures, failure{group: g.group, err: err})
			default:
				passed = append(passed, g.group)
			}
		}
		if len(failures) > 0 && isOfProcess {
			failures = curable(ctx, problem, failures, passed)
		}
		isOK := len(failures) == 0 || problem == raft.ErrNotReady && areNew(ctx, failures, passed)
		if !isOK {
			http.Error(w, printable.Text(reasons(failures)), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}

// areNew reports whether all unready groups are new ones that wait for a founder. They do not make
// the process unready: in all processes at once, that would take the other groups out of service.
func areNew(ctx context.Context, unready []failure, ready []Group) bool {
	var founding verdict.Foundings
	for _, f := range unready {
		if s, err := f.group.Status(ctx); err != nil || !founding.Add(s) {
			return false
		}
	}
	for _, g := range ready {
		if s, err := g.Status(ctx); err == nil && founding.Confirm(s) {
			return true
		}
	}
	return false
}

func reasons(failures []failure) string {
	lines := make([]string, len(failures))
	for i, f := range failures {
		lines[i] = f.err.Error()
	}
	slices.Sort(lines)
	if more := len(lines) - reasonsMax; more > 0 {
		lines = append(lines[:reasonsMax], fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}
