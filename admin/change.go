package admin

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
)

// change returns a handler that changes a group if the request is authorized for it.
func (h *handler) change(
	action Action, do func(context.Context, Group, *http.Request) error,
) http.HandlerFunc {
	return h.allow(action, func(w http.ResponseWriter, r *http.Request, g Group) {
		deadline, err := deadlineOf(r)
		if err != nil {
			replyError(w, err)
			return
		}
		ctx, cancel := context.WithDeadline(r.Context(), deadline)
		defer cancel()
		if err := do(ctx, g, r); err != nil {
			h.fail(w, r, g, action, err)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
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
