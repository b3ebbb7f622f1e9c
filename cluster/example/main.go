// Example runs a cluster of three processes, with no other server. Its grains are accounts, which
// keep their balances in a replicated value. It kills one process while it makes deposits, and
// checks the totals.
//
//	go -C cluster run ./example
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

// Each account gets deposits of 1, 2, 3 and so on.
const accounts, deposits = 30, 100

// memberVariable is set in the processes that the example starts.
const memberVariable = "EXAMPLE_MEMBER"

func main() {
	run := demonstrate
	if os.Getenv(memberVariable) != "" {
		run = serve
	}
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func demonstrate() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, 100*time.Second)
	defer cancel()
	dir, err := os.MkdirTemp("", "raftcluster")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := issueCertificates(dir); err != nil {
		return err
	}
	addresses, err := freeAddresses(4)
	if err != nil {
		return err
	}
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	var kills []func()
	for id := 1; id <= 3; id++ {
		kill, err := startMember(ctx, id, dir, founders)
		if err != nil {
			return err
		}
		defer kill()
		kills = append(kills, kill)
	}
	client := raftactor.Options{
		Founders: founders, Address: addresses[3], TLS: filepath.Join(dir, "client"),
	}
	return useCluster(ctx, client, strings.Join(addresses[1:3], ","), kills[0])
}

// useCluster makes the deposits as a client, and calls kill half-way.
func useCluster(
	ctx context.Context, options raftactor.Options, survivors string, kill func(),
) error {
	c, provider, err := newCluster(newSystem(), options)
	if err != nil {
		return err
	}
	c.StartClient()
	defer provider.Close(ctx)
	context.AfterFunc(ctx, func() { _ = provider.Close(ctx) }) // that ends the waiting requests
	fmt.Printf("three processes get %d deposits for each of %d accounts\n", deposits, accounts)
	err = depositAll(ctx, c, func() {
		printProcesses(provider.Status(ctx))
		fmt.Println("half-way: kill -9 of member 1")
		kill()
	})
	if err != nil {
		return err
	}
	printProcesses(provider.Status(ctx))

	ledger, err := raftactor.Connect(c.ActorSystem, "ledger", survivors,
		raftactor.Options{TLS: options.TLS}, apply)
	if err != nil {
		return err
	}
	defer ledger.Close(ctx)
	return checkTotals(ctx, ledger)
}

func depositAll(ctx context.Context, c *cluster.Cluster, halfWay func()) error {
	var callers sync.WaitGroup
	var done, repeated atomic.Int64
	failures := make([]error, accounts)
	for i := range accounts {
		callers.Go(func() {
			name := fmt.Sprint("account", i)
			for amount := int64(1); amount <= deposits; {
				reply, err := c.Request(name, "account", wrapperspb.Int64(amount))
				if _, isBalance := reply.(*wrapperspb.Int64Value); isBalance {
					if amount++; done.Add(1) == accounts*deposits/2 {
						halfWay()
					}
				} else if ctx.Err() != nil {
					failures[i] = fmt.Errorf("account %d: %w", i, errors.Join(ctx.Err(), err))
					return
				} else if errors.Is(err, raftcluster.ErrUnknown) {
					repeated.Add(1) // this is safe only because an account ignores a repetition
				}
			}
		})
	}
	callers.Wait()
	fmt.Printf("%d deposits had an unknown outcome, and were sent again\n", repeated.Load())
	return errors.Join(failures...)
}

func printProcesses(status raftcluster.Status) {
	for _, p := range status.Processes {
		fmt.Printf("  member %d: lease %s, %d shards\n", p.Member, p.Lease, p.Shards)
	}
}

func checkTotals(ctx context.Context, ledger *Ledger) error {
	const want = deposits * (deposits + 1) / 2
	correct := 0
	err := ledger.Read(ctx, func(rows *Rows) {
		for _, row := range rows.ByAccount.All() {
			if row.Balance == want {
				correct++
			}
		}
	})
	if err == nil && correct != accounts {
		err = fmt.Errorf("only %d of %d accounts have the balance %d", correct, accounts, want)
	}
	if err == nil {
		fmt.Printf("ok: %d accounts have the balance %d\n", correct, want)
	}
	return err
}
