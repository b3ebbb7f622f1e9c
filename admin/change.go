package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strconv"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

// changeTimeout limits the time of a change. A new voter has to catch up in it.
const changeTimeout = 20 * time.Second

// allowed returns the actions that a request may do.
func (h *handler) allowed(r *http.Request, group string) []Action {
	allowed := []Action{}
	for _, a := range []Action{ChangeMembers, TransferLeadership, TakeSnapshot, Backup} {
		if h.Authorize != nil && h.Authorize(r, group, a) {
			allowed = append(allowed, a)
		}
	}
	return allowed
}

// allow returns a handler that does an action, if the request may.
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

// change returns a handler that changes a group, if the request may.
func (h *handler) change(
	action Action, do func(context.Context, Group, *http.Request) error,
) http.HandlerFunc {
	return h.allow(action, func(w http.ResponseWriter, r *http.Request, g Group) {
		ctx, cancel := context.WithTimeout(r.Context(), changeTimeout)
		defer cancel()
		if err := do(ctx, g, r); err != nil {
			fail(w, err)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
}

// backup sends a backup. After an error in the middle, the connection breaks, so that the client
// does not take a part for the whole.
func backup(w http.ResponseWriter, r *http.Request, g Group) {
	if !r.ProtoAtLeast(1, 1) { // a broken connection would look like the end
		http.Error(w, "admin: a backup needs HTTP/1.1 or newer, also from a proxy",
			http.StatusHTTPVersionNotSupported)
		return
	}
	status, err := g.Status(r.Context())
	if err == nil {
		err = verdict.CheckBackup(status)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	out := &download{ResponseWriter: w, name: g.Name() + ".backup"}
	if err := g.Backup(r.Context(), out); err != nil {
		if out.isStarted {
			// The deadline also works if middleware recovers from the panic.
			_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0))
			panic(http.ErrAbortHandler)
		}
		fail(w, err)
	}
}

// A download is a response of any length. It fails when the client has stopped reading.
type download struct {
	http.ResponseWriter
	name      string
	isStarted bool
}

func (d *download) Write(data []byte) (int, error) {
	if !d.isStarted {
		d.isStarted = true
		d.Header().Set("Content-Type", "application/octet-stream")
		d.Header().Set("Content-Disposition",
			mime.FormatMediaType("attachment", map[string]string{"filename": d.name}))
	}
	_ = http.NewResponseController(d.ResponseWriter).SetWriteDeadline(time.Now().Add(writeTimeout))
	return d.ResponseWriter.Write(data)
}

// fail replies with an error.
func fail(w http.ResponseWriter, err error) {
	text := err.Error()
	if rejected := (*raft.RejectedError)(nil); errors.As(err, &rejected) {
		text = cmp.Or(rejected.Detail, text) // for people
	}
	http.Error(w, text, statusCode(err))
}

// errParameter is the error of a request with an invalid parameter.
var errParameter = errors.New("admin: invalid parameter")

// statusCode returns 504 if the change may still happen.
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

func memberID(r *http.Request) (uint64, error) {
	id, err := strconv.ParseUint(r.FormValue("id"), 10, 64)
	if err != nil || id == 0 {
		return 0, fmt.Errorf("%w: id=%q, want the number of a member", errParameter,
			r.FormValue("id"))
	}
	return id, nil
}

func addMember(ctx context.Context, g Group, r *http.Request) error {
	id, err := memberID(r)
	switch isVoter := r.FormValue("voter"); {
	case err != nil:
		return err
	case isVoter == "true":
		return g.AddVoter(ctx, id, r.FormValue("address"))
	case isVoter != "" && isVoter != "false":
		return fmt.Errorf("%w: voter=%q, want true or false", errParameter, isVoter)
	default:
		return g.AddLearner(ctx, id, r.FormValue("address"))
	}
}

func removeMember(ctx context.Context, g Group, r *http.Request) error {
	id, err := memberID(r)
	if err != nil {
		return err
	}
	return g.Remove(ctx, id)
}

func transferLeadership(ctx context.Context, g Group, r *http.Request) error {
	id, err := memberID(r)
	if err != nil {
		return err
	}
	return g.TransferLeadership(ctx, id)
}

func takeSnapshot(ctx context.Context, g Group, _ *http.Request) error { return g.Snapshot(ctx) }
