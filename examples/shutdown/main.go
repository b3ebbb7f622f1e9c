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

// stopTimeout is below the 30 s that Kubernetes allows by default.
const stopTimeout = 25 * time.Second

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
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	// In this order: the open requests still need the member.
	return errors.Join(err, server.Shutdown(ctx), orders.Shutdown(ctx))
}
