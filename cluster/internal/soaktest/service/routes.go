package service

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/pprof"

	"example.com/raftactor/admin"
)

// A Path is a way in which a request increments a counter.
type Path string

// The paths. All but the first create something that ends soon afterwards.
const (
	ByValue         Path = "value"          // the process's own member or client proposes
	ByActor         Path = "actor"          // a new actor subscribes and asks
	ByClient        Path = "client"         // a new client proposes and watches
	ByOrdinaryGrain Path = "ordinary-grain" // a new grain proposes, and ends when it is idle
	ByDurableGrain  Path = "durable-grain"  // a new grain tells another one, and deletes itself
)

// Paths lists all paths.
var Paths = [...]Path{ByValue, ByActor, ByClient, ByOrdinaryGrain, ByDurableGrain}

// handler returns the routes. A counter is identified by its path and its name.
func (s *service) handler(group admin.Group) http.Handler {
	mux := http.NewServeMux()
	change := func(pattern string, do func(ctx context.Context, name string) error) {
		mux.Handle(pattern, route(func(ctx context.Context, name string) (struct{}, error) {
			return struct{}{}, do(ctx, name)
		}))
	}
	for path, increment := range map[Path]func(context.Context, string) error{
		ByValue: s.propose, ByActor: s.askInActor, ByClient: s.proposeInClient,
		ByOrdinaryGrain: s.visit, ByDurableGrain: s.order,
	} {
		read, prefix := s.readLedger, string(path)+"/"
		if path == ByDurableGrain {
			read = s.readCounterGrain
		}
		change("POST /counters/"+prefix+"{name}", func(ctx context.Context, name string) error {
			return increment(ctx, prefix+name)
		})
		mux.Handle("GET /counters/"+prefix+"{name}",
			route(func(ctx context.Context, name string) (int64, error) {
				return read(ctx, prefix+name)
			}))
	}
	change("PUT /tenants/{name}", s.tenants.open)
	mux.Handle("POST /tenants/{name}", route(s.tenants.increment))
	change("DELETE /tenants/{name}", s.tenants.delete)
	change("POST /backup", func(ctx context.Context, _ string) error {
		return s.ledger.Backup(ctx, io.Discard)
	})
	mux.Handle("GET /usage", route(func(ctx context.Context, _ string) (Usage, error) {
		return s.measure(ctx)
	}))
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	if s.isMember() {
		status := admin.Handler(admin.Options{Tables: s.cluster.Provider.Tables}, group, s.ledger)
		mux.Handle("/raft/", http.StripPrefix("/raft", status))
	} else { // a client has no member, and so no status page
		change("GET /raft/readyz", func(ctx context.Context, _ string) error {
			return s.cluster.Provider.Ready(ctx)
		})
	}
	return mux
}

// route gives a function a deadline and the name in the URL, and sends its result as JSON.
func route[T any](answer func(ctx context.Context, name string) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		result, err := answer(ctx, r.PathValue("name"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(result) // the caller notices a lost reply
	}
}
