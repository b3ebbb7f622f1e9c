package admin

import (
	"fmt"
	"net/http"
)

// allowed returns the actions that a request may perform.
func (h *handler) allowed(r *http.Request, group string) []Action {
	allowed := []Action{}
	for _, a := range []Action{ChangeMembers, TransferLeadership, TakeSnapshot, Backup} {
		if h.Authorize != nil && h.Authorize(r, group, a) {
			allowed = append(allowed, a)
		}
	}
	return allowed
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
