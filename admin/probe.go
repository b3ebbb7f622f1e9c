package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// probe returns a handler that fails if a group has a problem of this kind.
func (h *handler) probe(problem error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), probeTimeout)
		defer cancel()
		groups := h.groups
		if r.FormValue("group") != "" {
			if groups = []*watcher{h.find(w, r)}; groups[0] == nil {
				return
			}
		}
		var reasons []string
		for _, g := range groups {
			if err := g.group.Health(ctx); errors.Is(err, problem) {
				reasons = append(reasons, err.Error())
			}
		}
		if len(reasons) > 0 {
			http.Error(w, strings.Join(reasons, "\n"), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	}
}
