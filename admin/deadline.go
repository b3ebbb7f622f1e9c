package admin

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	raft "example.com/raftactor/actor"
)

// A request can arrive long after its sender has given up: it may wait in a browser's queue, in a
// proxy, or in the socket of a frozen process. The end of its connection comes too late to stop it.
// So the page first requests the status, which is harmless at any time, and sends the action only
// after the answer, with a deadline. It computes the deadline from the time in that status, so the
// browser's clock does not matter, and it gives up only after the deadline.

// changeTimeout limits the time of a change. A new voter has to catch up within it.
const changeTimeout = 20 * time.Second

// deadlineOf returns the time at which the work on a request must end. It returns an error if that
// time has passed.
func deadlineOf(r *http.Request) (time.Time, error) {
	const name = "deadline_unix_ms"
	now, query := time.Now(), r.URL.Query()
	if !query.Has(name) {
		return now.Add(changeTimeout), nil
	}
	ms, err := strconv.ParseInt(query.Get(name), 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %s=%.32q, want milliseconds since 1970", errParameter,
			name, query.Get(name))
	}
	if ms <= now.UnixMilli() {
		return time.Time{}, fmt.Errorf("admin: the request has arrived after its deadline: %w",
			raft.ErrNotApplied)
	}
	return time.UnixMilli(min(ms, now.Add(changeTimeout).UnixMilli())), nil
}
