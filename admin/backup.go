package admin

import (
	"context"
	"mime"
	"net/http"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/platform/retry"
)

// failedChecksMax is the number of seconds for which a waiting backup tolerates the lack of a
// leader, so that it outlasts an election.
const failedChecksMax = 5

// backup sends a backup. After an error in the middle, it aborts the connection, so that the client
// does not mistake a partial backup for a complete one.
func (h *handler) backup(w http.ResponseWriter, r *http.Request, g Group) {
	if !r.ProtoAtLeast(1, 1) { // in HTTP/1.0, an abort looks like a normal end
		http.Error(w, "admin: a backup needs HTTP/1.1 or newer, also from a proxy",
			http.StatusHTTPVersionNotSupported)
		return
	}
	// The deadline limits only the start, because a backup may be large.
	if _, err := deadlineOf(r); err != nil {
		replyError(w, err)
		return
	}
	withDetails := h.showsDetails(r, g.Name())
	status, err := checkBackup(r.Context(), g, withDetails)
	if err != nil {
		http.Error(w, printable.Text(err.Error()), http.StatusServiceUnavailable)
		return
	}
	for _, doubt := range doubts(r.Context(), g, status) {
		w.Header().Add("Raftactor-Problem", doubt.String())
	}
	ctx, giveUp := context.WithCancelCause(r.Context())
	defer giveUp(nil)
	waiting, endWait := context.WithCancel(ctx)
	defer endWait()
	go func() {
		if err := awaitLoss(waiting, g, withDetails); err != nil {
			giveUp(err)
		}
	}()
	out := &download{ResponseWriter: w, name: g.Name() + ".backup", onStart: endWait}
	switch err := g.Backup(ctx, out); {
	case err == nil:
	case out.isStarted:
		// Expire the write deadline, which aborts the response even if middleware recovers from the
		// panic.
		_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0))
		panic(http.ErrAbortHandler)
	case ctx.Err() != nil:
		http.Error(w, printable.Text(context.Cause(ctx).Error()), http.StatusServiceUnavailable)
	default:
		h.fail(w, r, g, Backup, err)
	}
}

// checkBackup returns the group's status, and an error if a backup would wait, maybe forever.
func checkBackup(ctx context.Context, g Group, withDetails bool) (*raft.Status, error) {
	status, err := g.Status(ctx)
	if err == nil {
		err = verdict.CheckBackup(status)
	} else if !withDetails {
		err = redactFailure(Backup, err)
	}
	return status, err
}

// awaitLoss returns the error of checkBackup once it has lasted, or nil when ctx is done. A leader
// notices the loss of its quorum late, so a backup may pass the first check and then wait forever.
// A timeout would not do, because the snapshot of a large state may take any time.
func awaitLoss(ctx context.Context, g Group, withDetails bool) error {
	for failures := 0; retry.Sleep(ctx, time.Second) == nil; {
		_, err := checkBackup(ctx, g, withDetails)
		if err == nil || ctx.Err() != nil {
			failures = 0
		} else if failures++; failures == failedChecksMax {
			return err
		}
	}
	return nil
}

// doubts returns the problems that mean that members have different states. It asks all members,
// because the backup may come from any of them, and perhaps only one knows of a conflict.
func doubts(ctx context.Context, g Group, own *raft.Status) []raft.Problem_Kind {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	problems := surveyFrom(ctx, g, own, new(group.Silence)).Verdict().Problems
	kinds := []raft.Problem_Kind{raft.Problem_DIVERGED, raft.Problem_GROUP_CONFLICT}
	return slices.DeleteFunc(kinds, func(kind raft.Problem_Kind) bool {
		isOfKind := func(p verdict.Problem) bool { return p.Kind == kind.String() }
		return !slices.ContainsFunc(problems, isOfKind)
	})
}

// A download is a response of unlimited length. It fails if the client stops reading.
type download struct {
	http.ResponseWriter
	name      string
	onStart   func() // called before the first byte
	isStarted bool
}

func (d *download) Write(data []byte) (int, error) {
	if !d.isStarted {
		d.isStarted = true
		d.onStart()
		d.Header().Set("Content-Type", "application/octet-stream")
		d.Header().Set("Content-Disposition",
			mime.FormatMediaType("attachment", map[string]string{"filename": d.name}))
	}
	_ = http.NewResponseController(d.ResponseWriter).SetWriteDeadline(time.Now().Add(writeTimeout))
	return d.ResponseWriter.Write(data)
}
