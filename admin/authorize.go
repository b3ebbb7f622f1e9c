package admin

import (
	"fmt"
	"net/http"
	"slices"
)

// allowed returns the actions whose buttons a request gets.
func (h *handler) allowed(r *http.Request, group string) []Action {
	allowed := []Action{}
	for _, a := range []Action{ChangeMembers, TransferLeadership, TakeSnapshot, Backup} {
		if h.Authorize != nil && h.Authorize(r, group, a) {
			allowed = append(allowed, a)
		}
	}
	return allowed
}

// showsDetails reports whether a request may read the details of a group.
func (h *handler) showsDetails(r *http.Request, group string) bool {
	return h.Authorize != nil && h.Authorize(r, group, ReadDetails)
}

// showsAllDetails reports whether a request may read the details of each group in this process.
func (h *handler) showsAllDetails(r *http.Request) bool {
	groups := h.groups.onePerGroup()
	isHidden := func(g *watcher) bool { return !h.showsDetails(r, g.group.Name()) }
	return len(groups) > 0 && !slices.ContainsFunc(groups, isHidden)
}

// allow returns a handler that performs an action if the request is authorized for it.
func (h *handler) allow(
	action Action, do func(http.ResponseWriter, *http.Request, Group),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if h.Authorize == nil {
			http.Error(w, fmt.Sprintf("admin: %q needs Options.Authorize", action),
				http.StatusForbidden)
			return
		}
		g := h.find(w, r)
		if g == nil {
			return
		}
		if !h.Authorize(r, g.group.Name(), action) {
			http.Error(w, fmt.Sprintf("admin: Options.Authorize does not allow %q", action),
				http.StatusForbidden)
			return
		}
		do(w, r, g.group)
	}
}
