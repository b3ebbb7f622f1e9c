// Command kv is a key-value store with an HTTP API. It runs in several processes. Any of them
// answers any request, and the store survives the loss of a minority.
//
// To try it on one machine, make certificates in the directory of this file:
//
//	go tool raftctl certs /tmp/kv/certs kv1 kv2 kv3
//
// Then run this in three terminals, with N=1, N=2 and N=3:
//
//	N=1
//	export RAFTACTOR_FOUNDERS=1=localhost:7001,2=localhost:7002,3=localhost:7003
//	export RAFTACTOR_ID=$N RAFTACTOR_DIR=/tmp/kv/$N RAFTACTOR_TLS=/tmp/kv/certs/kv$N
//	go run . -http localhost:800$N
//
// And in a fourth:
//
//	curl -N localhost:8003/watch/ &
//	curl -i -X PUT -d hello localhost:8001/kv/greeting
//	curl -i localhost:8002/kv/greeting
//	curl -i -X PUT -d hi -H 'If-Match: "1"' localhost:8003/kv/greeting
//	curl -i -X PUT -d soon 'localhost:8001/kv/gone?ttl=5s'
//	curl 'localhost:8002/list/g?limit=10'
//	curl -i -X DELETE localhost:8001/kv/greeting
//
// The status page is at http://localhost:8001/raft/, and the metrics are at /metrics.
//
// Dockerfile and kubernetes.yaml run it in a cluster.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"os/signal"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"

	"example.com/raftactor"
)

const usage = `Usage: kv [-http ADDRESS]

Set RAFTACTOR_DIR, or RAFTACTOR_IN_MEMORY=true for a trial. Without RAFTACTOR_FOUNDERS and
RAFTACTOR_JOIN, the store has one member. Run "go doc" in examples/kv to see how to start three.
`

func main() {
	flag.Usage = func() {
		fmt.Fprint(flag.CommandLine.Output(), usage)
		flag.PrintDefaults()
	}
	address := flag.String("http", ":8080", "the `address` of the HTTP API")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	if err := run(ctx, *address); err != nil {
		log.Fatal(err)
	}
}

// run serves the store until ctx is done, or the member fails.
func run(ctx context.Context, address string) error {
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	exporter, err := prometheus.New()
	if err != nil {
		return err
	}
	meters := metric.NewMeterProvider(metric.WithReader(exporter))
	otel.SetMeterProvider(meters) // otherwise protoactor-go of 2024 frees no stopped actor
	system := actor.NewActorSystem(actor.WithMetricProviders(meters), actor.WithLoggerFactory(
		func(*actor.ActorSystem) *slog.Logger { return slog.Default() }))
	routes, err := open(ctx, system, options)
	if err != nil {
		return err
	}
	kv := routes.kv
	server := &http.Server{
		Addr: address, Handler: routes.handler(), IdleTimeout: time.Minute,
		ReadTimeout: ioTimeout, WriteTimeout: requestTimeout + 2*ioTimeout, // both from the start
	}
	failed := make(chan error, 1)
	go func() { failed <- server.ListenAndServe() }()
	select {
	case err = <-failed:
	case <-kv.Done(): // only a new process brings the member back
		if err = kv.Err(); errors.Is(err, raftactor.ErrDeleted) {
			log.Print(err)
			err = nil // no failure: a restart would found an empty store
		}
	case <-ctx.Done():
	}
	stopping, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	// The requests in progress need the member, so the server stops first.
	err = errors.Join(err, server.Shutdown(stopping))
	if failure := kv.Close(stopping); kv.Err() == nil { // otherwise err has the cause
		err = errors.Join(err, failure)
	}
	return err
}

// open starts the member. It has the form of a raftactortest.Program, so that tests start it, too.
func open(ctx context.Context, system *actor.ActorSystem, o raftactor.Options) (*api, error) {
	o.Version = version
	kv, err := raftactor.Open(system, "kv", o, apply)
	if err != nil {
		return nil, err
	}
	return &api{kv, ctx}, nil
}
