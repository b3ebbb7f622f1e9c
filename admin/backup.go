package admin

import (
	"mime"
	"net/http"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/platform/printable"
)

// backup sends a backup. After an error in the middle, it aborts the connection, so that the client
// does not mistake a partial backup for a complete one.
func (h *handler) backup(w http.ResponseWriter, r *http.Request, g Group) {
	if !r.ProtoAtLeast(1, 1) { // in HTTP/1.0, an abort looks like a normal end
		http.Error(w, "admin: a backup needs HTTP/1.1 or newer, also from a proxy",
			http.StatusHTTPVersionNotSupported)
		return
	}
	status, err := g.Status(r.Context())
	if err == nil {
		err = verdict.CheckBackup(status)
	} else if !h.showsDetails(r, g.Name()) {
		err = redactFailure(Backup, err)
	}
	if err != nil {
		http.Error(w, printable.Text(err.Error()), http.StatusServiceUnavailable)
		return
	}
	// Ask all members for their problems. The backup may come from a different member, and perhaps
	// only one member knows of a conflict.
	problems := surveyFrom(r.Context(), g, status, new(group.Silence)).Verdict().Problems
	for _, doubt := range []raft.Problem_Kind{raft.Problem_DIVERGED, raft.Problem_GROUP_CONFLICT} {
		isDoubt := func(p verdict.Problem) bool { return p.Kind == doubt.String() }
		if slices.ContainsFunc(problems, isDoubt) {
			w.Header().Add("Raftactor-Problem", doubt.String())
		}
	}
	out := &download{ResponseWriter: w, name: g.Name() + ".backup"}
	if err := g.Backup(r.Context(), out); err != nil {
		if out.isStarted {
			// Expire the write deadline, which aborts the response even if middleware recovers from
			// the panic.
			_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0))
			panic(http.ErrAbortHandler)
		}
		h.fail(w, r, g, Backup, err)
	}
}

// A download is a response of unlimited length. It fails if the client stops reading.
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
