// Command shutdown is a service that answers every request that it has accepted, even at SIGTERM.
// POST /orders/ITEM orders an item, and returns the number of the order.
//
//	RAFTACTOR_DIR=/tmp/orders go run . -http localhost:8080
//
// A request passes a child actor, a router and the group. Only the HTTP server knows when all of
// that is finished, so run lets it wait for the open requests before it stops the member.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// stepTimeout is above requestTimeout. Two steps fit into the 30 s that Kubernetes allows by
// default.
const stepTimeout = 12 * time.Second

func main() {
	address := flag.String("http", "localhost:8080", "the address of the HTTP server")
	flag.Parse()
	if err := run(*address); err != nil {
		log.Fatal(err)
	}
}

func run(address string) error {
	signaled, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	system := actor.NewActorSystem()
	orders, err := raftactor.Open(system, "orders", options, record)
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	server := &http.Server{Handler: handler(system, orders), ReadHeaderTimeout: requestTimeout}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	fmt.Println("listening on", listener.Addr())

	select {
	case <-signaled.Done():
	case err = <-failed:
	case <-orders.Done():
		err = orders.Err()
	}
	stop() // a second signal ends the process at once
	// In this order: the open requests still need the member.
	return errors.Join(err, inTime(server.Shutdown), inTime(orders.Shutdown))
}

// inTime gives each step of the shutdown its own time, so that a slow one cannot fail the next.
func inTime(step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	return step(ctx)
}
