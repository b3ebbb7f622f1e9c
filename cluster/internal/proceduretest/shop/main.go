// Command shop is the service on which internal/suites/proceduretest of raftactor takes the steps
// of docs/operating/upgrading.md. It follows the manual of 0.11, with habits that now need a step.
// steps.go contains the changes to its source, and the build with 0.11 omits that file.
//
//	POST /append/KEY      appends the body to the lists KEY and KEY-copy
//	POST /list/KEY        returns the entries of a list, a line each
//	POST /seen/KEY        returns the entries that the subscriber of a client has received
//	POST /subscribe/ANY   subscribes a client to its topic again
//
// The variable MODE selects "value" or "grains". With ROLE=client, the process has no member, and
// runs the subscriber. With REMOTING=shared, grains use the members' port.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

const requestTimeout = 30 * time.Second

var isClient = os.Getenv("ROLE") == "client"

// A store has the lists.
type store interface {
	append(ctx context.Context, key, entry string) error
	list(ctx context.Context, key string) (string, error)
	subscribe() error
	close() error
}

func main() {
	log.SetFlags(log.Lmicroseconds)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	host, _, err := net.SplitHostPort(options.Address)
	if err != nil {
		return err
	}
	system := actor.NewActorSystem(actor.WithLoggerFactory(
		func(*actor.ActorSystem) *slog.Logger { return slog.Default() }))
	var lists store
	switch mode := os.Getenv("MODE"); mode {
	case "value":
		lists, err = openValues(system, options)
	case "grains":
		lists, err = startGrains(system, options, host)
	default:
		err = fmt.Errorf("MODE is %q, want value or grains", mode)
	}
	if err == nil && isClient {
		err = lists.subscribe()
	}
	if err != nil {
		return err
	}
	server := &http.Server{Addr: host + ":8080", Handler: handler(lists)}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err = <-failed:
	case <-ctx.Done():
	}
	return errors.Join(err, server.Shutdown(context.Background()), lists.close())
}

func handler(lists store) http.Handler {
	mux := http.NewServeMux()
	handle := func(path string, serve func(ctx context.Context, key, body string) (string, error)) {
		mux.HandleFunc("POST "+path+"/{key}", func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
			defer cancel()
			body, err := io.ReadAll(r.Body)
			var reply string
			if err == nil {
				reply, err = serve(ctx, r.PathValue("key"), string(body))
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
				return
			}
			fmt.Fprint(w, reply)
		})
	}
	handle("/append", func(ctx context.Context, key, entry string) (string, error) {
		return "", lists.append(ctx, key, entry)
	})
	handle("/list", func(ctx context.Context, key, _ string) (string, error) {
		return lists.list(ctx, key)
	})
	handle("/seen", func(_ context.Context, key, _ string) (string, error) { return seen(key) })
	handle("/subscribe", func(context.Context, string, string) (string, error) {
		return "", lists.subscribe()
	})
	return mux
}
