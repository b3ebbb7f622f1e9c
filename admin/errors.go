package admin

import (
	"cmp"
	"errors"
	"net/http"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/printable"
)

// fail replies with the error of an action on a group.
func (h *handler) fail(w http.ResponseWriter, r *http.Request, g Group, action Action, err error) {
	if !h.showsDetails(r, g.Name()) {
		err = redactFailure(action, err)
	}
	replyError(w, err)
}

// replyError replies with an error that the request may read.
func replyError(w http.ResponseWriter, err error) {
	text, code := err.Error(), statusCode(err)
	if rejected := (*raft.RejectedError)(nil); errors.As(err, &rejected) {
		text = cmp.Or(rejected.Detail, text) // the human-readable part
	}
	outcome := raft.Outcome_NOT_APPLIED
	if code == http.StatusGatewayTimeout {
		outcome = raft.Outcome_UNKNOWN
	}
	w.Header().Set("Raftactor-Outcome", outcome.String()) // a proxy uses the same codes
	http.Error(w, printable.Text(text), code)
}

// errParameter is the error of a request with an invalid parameter.
var errParameter = errors.New("admin: invalid parameter")

// statusCode returns the HTTP status for an error. It is 504 if the change may still take effect.
func statusCode(err error) int {
	switch {
	case errors.Is(err, errParameter), errors.Is(err, raft.ErrInvalid):
		return http.StatusBadRequest
	case errors.Is(err, raft.ErrFailedPrecondition):
		return http.StatusConflict
	case errors.Is(err, raft.ErrNotApplied):
		return http.StatusServiceUnavailable
	default:
		return http.StatusGatewayTimeout
	}
}
