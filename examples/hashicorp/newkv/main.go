// Command newkv is the key-value service on raftactor. It takes its options from the environment,
// and begins with the data in the directory "import" beside RAFTACTOR_DIR. It serves HTTP on port
// 8080 of its host:
//
//	PUT /keys/KEY   sets a key to the body
//	GET /keys/KEY   returns the value
//	GET /summary    returns the summary of all keys
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	kvstore "example.com/raftactor/examples/hashicorp"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	host, _, err := net.SplitHostPort(options.Address)
	if err != nil {
		return err
	}
	options.Import = kvstore.ImportFrom(filepath.Join(filepath.Dir(options.Dir), "import"))
	store, err := raftactor.Open(actor.NewActorSystem(), "kv", options, kvstore.Apply)
	if err != nil {
		return err
	}

	stopped, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	failed := make(chan error, 1)
	go func() { failed <- http.ListenAndServe(net.JoinHostPort(host, "8080"), handler(store)) }()
	select {
	case err = <-failed:
	case <-stopped.Done():
	}
	return errors.Join(err, store.Close(context.Background()))
}

func handler(store *raftactor.Value[kvstore.Store, kvstore.Put, uint64]) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, serve func(http.ResponseWriter, *http.Request) error) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "text/plain")
			if err := serve(w, r); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
	}
	handle("PUT /keys/{key}", func(w http.ResponseWriter, r *http.Request) error {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, kvstore.ValueBytesMax))
		if err == nil {
			put := kvstore.Put{Key: r.PathValue("key"), Value: string(value)}
			_, err = store.Propose(r.Context(), put)
		}
		return err
	})
	handle("GET /keys/{key}", func(w http.ResponseWriter, r *http.Request) error {
		var item kvstore.Item
		err := store.Read(r.Context(), func(s *kvstore.Store) {
			item, _ = s.Items.Get(r.PathValue("key"))
		})
		if err == nil {
			_, err = io.WriteString(w, item.Value)
		}
		return err
	})
	handle("GET /summary", func(w http.ResponseWriter, r *http.Request) error {
		var summary kvstore.Summary
		err := store.Read(r.Context(), func(s *kvstore.Store) {
			summary = kvstore.Summarize(s.Items.All())
		})
		if err == nil {
			err = json.NewEncoder(w).Encode(summary)
		}
		return err
	})
	return mux
}
