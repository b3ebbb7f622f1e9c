package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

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
	// listMax is the default and the highest limit of a list.
	listMax = 1000
	ttlMax  = 10 * 365 * 24 * time.Hour
)

// An api serves the store over HTTP. It has no authentication.
type api struct {
	kv *value
	// stopping is done when the process stops. It ends the watches, which have no end of their own.
	stopping context.Context
}

func (a *api) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key...}", a.get)
	mux.HandleFunc("PUT /kv/{key...}", a.write)
	mux.HandleFunc("DELETE /kv/{key...}", a.write)
	mux.HandleFunc("GET /list/{prefix...}", a.list)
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
	err := a.kv.Read(ctx, func(s *store) { found, _ = s.Entries.Get(r.PathValue("key")) })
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

// list returns keys with a prefix in their order, as JSON. The parameter "limit" limits their
// number, and "after" is the last key of the list before.
func (a *api) list(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	limit, err := strconv.Atoi(cmp.Or(query.Get("limit"), strconv.Itoa(listMax)))
	if err != nil || limit < 1 || limit > listMax {
		http.Error(w, fmt.Sprint("invalid limit: want 1 to ", listMax), http.StatusBadRequest)
		return
	}
	keys := keyRange{r.PathValue("prefix"), query.Get("after"), limit}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	found, err := list.Get(ctx, a.kv, keys)
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(found) // fails only if the client has gone
}

// write sets or deletes a key. With the header If-Match: "REVISION", the key must have this
// revision, and with If-None-Match: * it must not exist. With the parameter "ttl", such as 30s, the
// key is deleted after that time.
func (a *api) write(w http.ResponseWriter, r *http.Request) {
	expected, err := expectedRevision(r.Header)
	key := r.PathValue("key")
	if err != nil {
		http.Error(w, "invalid condition", http.StatusBadRequest)
		return
	}
	ttl, err := parseTTL(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, valueBytesMax))
	if err != nil {
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	result, err := a.kv.Propose(ctx, write{
		Key: key, Value: value, Delete: r.Method == http.MethodDelete, Expected: expected, TTL: ttl,
	})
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

// parseTTL returns the time for which a key stays, or zero.
func parseTTL(r *http.Request) (time.Duration, error) {
	if r.URL.RawQuery == "" || !r.URL.Query().Has("ttl") {
		return 0, nil
	}
	ttl, err := time.ParseDuration(r.URL.Query().Get("ttl"))
	if err != nil || ttl <= 0 || ttl > ttlMax || r.Method != http.MethodPut {
		return 0, errors.New("invalid ttl: want a PUT, and a time such as 30s, of at most " +
			"ten years")
	}
	return ttl, nil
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

// fail reports an error of the group. Status 400 is for input that cannot be encoded, such as a key
// with invalid UTF-8. After 503, the request had no effect, and can be sent again. After 504, a
// write may have been applied, or may still be.
func fail(w http.ResponseWriter, err error) {
	status := http.StatusGatewayTimeout
	switch {
	case errors.Is(err, raft.ErrInvalid):
		status = http.StatusBadRequest
	case errors.Is(err, raft.ErrNotApplied):
		status = http.StatusServiceUnavailable
		w.Header().Set("Retry-After", "1")
	}
	http.Error(w, err.Error(), status)
}

// probe returns a handler that fails if the member has a problem of this kind.
func (a *api) probe(problem error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := a.kv.Health(r.Context()); errors.Is(err, problem) {
			// The text of err can quote a key, and this port is public.
			http.Error(w, problem.Error(), http.StatusServiceUnavailable)
		}
	}
}
