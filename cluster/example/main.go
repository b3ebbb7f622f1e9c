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
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/child"
	"example.com/raftactor/cluster/internal/loopback"
)

// Each account gets deposits of 1, 2, 3 and so on.
const accounts, deposits = 30, 100

type settings struct {
	ID            uint64
	Dir, Founders string
}

func main() {
	var err error
	if s, isChild := child.Settings[settings](); isChild {
		err = serve(raftactor.Options{ID: s.ID, Dir: s.Dir, Founders: s.Founders, Insecure: true})
	} else {
		err = demonstrate()
	}
	if err != nil {
		log.Fatal(err)
	}
}

func demonstrate() error {
	dir, cleanUp, err := child.TempDir()
	if err != nil {
		return err
	}
	defer cleanUp()
	addresses := []string{loopback.Address(), loopback.Address(), loopback.Address()}
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
	var members []*child.Process
	for id := uint64(1); id <= 3; id++ {
		s := settings{id, filepath.Join(dir, fmt.Sprint(id)), founders}
		member, err := child.Start(s, os.Stderr)
		if err != nil {
			return err
		}
		members = append(members, member)
	}

	options := raftactor.Options{Founders: founders, Insecure: true}
	c, provider, err := newCluster(newSystem(), options)
	if err != nil {
		return err
	}
	c.StartClient()
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Second)
	defer cancel()
	defer provider.Close(ctx)
	fmt.Printf("three processes get %d deposits for each of %d accounts\n", deposits, accounts)
	err = depositAll(ctx, c, func() {
		printProcesses(provider.Status(ctx))
		fmt.Println("half-way: kill -9 of member 1")
		members[0].Kill()
	})
	if err != nil {
		return err
	}
	printProcesses(provider.Status(ctx))

	ledger, err := raftactor.Connect(c.ActorSystem, "ledger", strings.Join(addresses[1:], ","),
		raftactor.Options{Insecure: true}, apply)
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
