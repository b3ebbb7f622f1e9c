package admin

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"runtime"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

const (
	// probeTimeout limits the time of a probe.
	probeTimeout = 2 * time.Second
	// updateInterval is the time between two updates of an open page.
	updateInterval = time.Second
	// writeTimeout limits each write of a response, so that a client that reads too slowly is
	// disconnected.
	writeTimeout = 10 * time.Second
)

// Options configure a handler.
type Options struct {
	// Authorize reports whether a request may perform an action on a group. The page shows buttons
	// only for the actions that its own requests may perform. By default, all actions are denied.
	// Reading the status needs no permission, but its details need [ReadDetails].
	//
	// Check a credential, not the client's address: with DNS rebinding, any web site can send
	// requests from an operator's browser. The handler does not check the Host header.
	Authorize func(r *http.Request, group string, action Action) bool
	// Tables returns the program's own tables, for the page and for GET /tables. Each open page
	// calls it once a second, so it must be safe for concurrent use, and return when ctx is done.
	// Default: none.
	Tables func(ctx context.Context) []Table
}

// An Action is an operation that needs permission.
type Action string

// These are the actions that Options.Authorize decides on.
const (
	ChangeMembers      Action = "members"
	TransferLeadership Action = "transfer"
	TakeSnapshot       Action = "snapshot"
	Backup             Action = "backup" // a backup contains all of the group's data
	// ReadDetails shows the texts of problems, notes, log records and errors, and the private
	// tables. They can quote the group's data. A response about several groups needs it for each of
	// them.
	ReadDetails Action = "details"
)

// A Group is a Raft group of which this process runs a member or a client. Every *raftactor.Value
// implements it, and documents the methods.
type Group interface {
	Name() string
	PID() *actor.PID
	Status(ctx context.Context) (*raft.Status, error)
	MemberStatus(ctx context.Context, id uint64) (*raft.Status, error)
	Health(ctx context.Context) error
	AddLearner(ctx context.Context, id uint64, address string) error
	AddVoter(ctx context.Context, id uint64, address string) error
	Remove(ctx context.Context, id uint64) error
	TransferLeadership(ctx context.Context, id uint64) error
	Snapshot(ctx context.Context) error
	Backup(ctx context.Context, w io.Writer) error
	Done() <-chan struct{}
}

type handler struct {
	Options
	groups    *groupSet
	overviews overviewCache
	// stopping is done when an HTTP server shuts down. It ends the event streams, because the
	// server waits for all requests to end.
	stopping context.Context
	stop     context.CancelFunc
	servers  sync.Map // the servers that will call stop when they shut down
}

// Handler returns a handler for one or more groups. It does nothing between requests.
func Handler(o Options, group Group, more ...Group) http.Handler {
	groups := newGroupSet()
	for _, g := range append([]Group{group}, more...) {
		groups.add(&watcher{group: g})
	}
	return newHandler(o, groups).serve()
}

// SystemHandler returns a handler for all groups that package raftactor has opened in an actor
// system, and for those that it opens later. A group that is closed or deleted disappears. A group
// whose member has failed stays until it is closed, deleted or opened again.
//
// The probes cover only the open groups, so serve them after the program has opened its own.
func SystemHandler(o Options, system *actor.ActorSystem) http.Handler {
	h := newHandler(o, newGroupSet())
	runtime.AddCleanup(h, func(stop func()) { stop() }, h.groups.follow(system))
	return h.serve()
}

func newHandler(o Options, groups *groupSet) *handler {
	h := &handler{Options: o, groups: groups, overviews: overviewCache{groups: groups}}
	h.stopping, h.stop = context.WithCancel(context.Background())
	return h
}

func (h *handler) serve() http.Handler {
	mux := http.NewServeMux()
	for pattern, route := range h.routes() {
		mux.Handle(pattern, route)
	}
	return protect(http.NewCrossOriginProtection().Handler(mux))
}

// routes returns the handler for each pattern.
func (h *handler) routes() map[string]http.HandlerFunc {
	page, err := fs.Sub(files, "page")
	if err != nil {
		panic(err) // only if the embedded path is misspelled
	}
	return map[string]http.HandlerFunc{
		"GET /":              h.page(http.FileServerFS(page)),
		"GET /livez":         h.probe(raft.ErrNotLive),
		"GET /readyz":        h.probe(raft.ErrNotReady),
		"GET /status":        h.status,
		"GET /groups":        h.overview,
		"GET /groups/events": h.overviewEvents,
		"GET /tables":        h.tables,
		"GET /events":        h.events,
		"POST /members":      h.change(ChangeMembers, addMember),
		"DELETE /members":    h.change(ChangeMembers, removeMember),
		"POST /transfer":     h.change(TransferLeadership, transferLeadership),
		"POST /snapshot":     h.change(TakeSnapshot, takeSnapshot),
		"POST /backup":       h.allow(Backup, h.backup),
	}
}

// protect adds security headers to each response, and rejects requests with a body.
func protect(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; "+
			"style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; "+
			"form-action 'none'; frame-ancestors 'none'")
		header.Set("X-Frame-Options", "DENY")
		header.Set("X-Content-Type-Options", "nosniff")
		header.Set("Cross-Origin-Resource-Policy", "same-origin")
		// Do not use no-referrer. Requests may then be sent with the origin null, and over plain
		// HTTP the origin is the only evidence for the cross-origin check.
		header.Set("Referrer-Policy", "same-origin")
		header.Set("Cache-Control", "no-cache")
		if r.ContentLength != 0 { // form values in a body would override the URL's
			http.Error(w, "admin: parameters belong in the URL, not in a body",
				http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// find returns the group that a request names. If there is none, it replies with an error, and
// returns nil.
func (h *handler) find(w http.ResponseWriter, r *http.Request) *watcher {
	name := r.FormValue("group")
	if name == "" && h.groups.count() > 1 {
		http.Error(w, "admin: this process has several groups: add the parameter group",
			http.StatusBadRequest)
		return nil
	}
	g := h.groups.find(name)
	if g == nil {
		http.Error(w, fmt.Sprintf("admin: no group %.128q in this process", name),
			http.StatusNotFound)
	}
	return g
}
