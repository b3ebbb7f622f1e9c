package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/admin"
)

const (
	// requestTimeout limits the time in which the group answers. An election takes less.
	requestTimeout = 5 * time.Second
	// ioTimeout limits the time in which a client sends a request, or reads a response.
	ioTimeout = 10 * time.Second
	// valueBytesMax leaves room for the encoding: a command has at most 1 MiB.
	valueBytesMax = 512 << 10
)

// An api serves the store over HTTP. It has no authentication.
type api struct {
	kv *raftactor.Value[store, write, outcome]
	// stopping is done when the process stops. It ends the watches, which have no end of their own.
	stopping context.Context
}

func (a *api) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key...}", a.get)
	mux.HandleFunc("PUT /kv/{key...}", a.write)
	mux.HandleFunc("DELETE /kv/{key...}", a.write)
	mux.HandleFunc("GET /watch/{prefix...}", a.watch)
	mux.HandleFunc("GET /livez", a.probe(raft.ErrNotLive))
	mux.HandleFunc("GET /readyz", a.probe(raft.ErrNotReady))
	mux.Handle("GET /metrics", promhttp.Handler())
	// Without Options.Authorize, the page only shows the group.
	mux.Handle("/raft/", http.StripPrefix("/raft", admin.Handler(admin.Options{}, a.kv)))
	return mux
}

// get returns a value, with its revision as the ETag.
func (a *api) get(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	var found entry
	err := a.kv.Read(ctx, func(s *store) {
		found = s.Entries[r.PathValue("key")]
		found.Value = bytes.Clone(found.Value)
	})
	switch {
	case err != nil:
		fail(w, err)
	case found.Revision == 0:
		http.Error(w, "no such key", http.StatusNotFound)
	default:
		w.Header().Set("ETag", fmt.Sprintf(`"%d"`, found.Revision))
		// Without a type, a browser would run a value that looks like HTML.
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(found.Value))
	}
}

// write sets or deletes a key. With the header If-Match: "REVISION", the key must have this
// revision, and with If-None-Match: * it must not exist.
func (a *api) write(w http.ResponseWriter, r *http.Request) {
	expected, err := expectedRevision(r.Header)
	key := r.PathValue("key")
	if err != nil || !utf8.ValidString(key) { // JSON would replace invalid bytes
		http.Error(w, "invalid condition or key", http.StatusBadRequest)
		return
	}
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, valueBytesMax))
	if err != nil {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	result, err := a.kv.Propose(ctx, write{key, value, r.Method == http.MethodDelete, expected})
	if err != nil {
		fail(w, err)
		return
	}
	if result.After > 0 {
		w.Header().Set("ETag", fmt.Sprintf(`"%d"`, result.After))
	}
	switch {
	case result.Before == result.After && expected != nil:
		http.Error(w, "the key has another revision", http.StatusPreconditionFailed)
	case result.Before == result.After:
		http.Error(w, "no such key", http.StatusNotFound)
	case result.Before == 0:
		w.WriteHeader(http.StatusCreated)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// expectedRevision returns the revision that a key must have, or nil for any.
func expectedRevision(h http.Header) (*uint64, error) {
	match, noneMatch := h.Get("If-Match"), h.Get("If-None-Match")
	switch {
	case match == "" && noneMatch == "":
		return nil, nil
	case match == "" && noneMatch == "*":
		return new(uint64), nil
	case noneMatch != "":
		return nil, errors.ErrUnsupported
	}
	revision, err := strconv.ParseUint(strings.Trim(match, `"`), 10, 64)
	return &revision, err
}

// fail reports an error of the group. After status 503, the request had no effect, and can be sent
// again. After 504, a write may have been applied, or may still be.
func fail(w http.ResponseWriter, err error) {
	status := http.StatusGatewayTimeout
	if errors.Is(err, raft.ErrNotApplied) {
		status = http.StatusServiceUnavailable
		w.Header().Set("Retry-After", "1")
	}
	http.Error(w, err.Error(), status)
}

// watch sends the keys with a prefix as server-sent events. The event "state" has all of them, and
// "change" has one. A deleted key has revision 0. The ID is the revision of the store.
//
// No change is lost: a client that was too slow, or was away, gets the state again.
func (a *api) watch(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(a.stopping, cancel)()
	stream := http.NewResponseController(w)
	_ = stream.SetReadDeadline(time.Time{}) // the server's deadline would end the request
	w.Header().Set("Content-Type", "text/event-stream")
	last := r.Header.Get("Last-Event-ID")
	for change, err := range a.kv.Watch(ctx) {
		_ = stream.SetWriteDeadline(time.Now().Add(ioTimeout))
		if err != nil {
			return // a browser reconnects after the end, but not after an error status
		}
		event, keys := "state", maps.Keys(change.State.Entries)
		if change.Command != nil {
			event, keys = "change", slices.Values([]string{change.Command.Key})
		}
		entries := map[string]entry{}
		for key := range keys {
			if strings.HasPrefix(key, r.PathValue("prefix")) {
				entries[key] = change.State.Entries[key]
			}
		}
		// The ID stays the same if the client has missed nothing, or a write has changed nothing.
		id := strconv.FormatUint(change.State.Revision, 10)
		if id != last && (event == "state" || len(entries) > 0) {
			data, _ := json.Marshal(entries) // has no error for this type
			fmt.Fprintf(w, "id: %s\nevent: %s\ndata: %s\n\n", id, event, data)
		}
		last = id
		_ = stream.Flush() // an error also ends ctx
	}
}

// probe returns a handler that fails if the member has a problem of this kind.
func (a *api) probe(problem error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := a.kv.Health(r.Context()); errors.Is(err, problem) {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}
