// Durable runs a bank of generated grains in three processes, with no other server. While the
// accounts pay each other, it kills one process and adds two. Then it checks the totals.
//
//	go -C cluster run ./example/durable
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
)

const accounts, deposit = 30, 1_000_000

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
	members, err := newProcesses(5)
	if err != nil {
		return err
	}
	defer members.remove()
	if err := members.start(ctx, 3); err != nil {
		return err
	}
	options := raftactor.Options{Founders: members.founders(), Insecure: true}
	c, provider, err := newCluster(quietSystem(), options)
	if err != nil {
		return err
	}
	c.StartClient()
	defer provider.Close(ctx)
	context.AfterFunc(ctx, func() { _ = provider.Close(ctx) }) // that ends the waiting requests
	if err := provider.Ready(ctx); err != nil {
		return err
	}

	fmt.Printf("three processes have %d accounts, which pay each other\n", accounts)
	finish := startPayments(c)
	err = changeCluster(ctx, members, provider)
	payments, paymentsErr := finish()
	if err = errors.Join(err, paymentsErr); err != nil {
		return err
	}
	return checkTotals(ctx, c, payments)
}

func nameOf(k int) string { return fmt.Sprint("account", k%accounts) }

// startPayments has each account pay others until finish is called, and once through a reminder. No
// call is repeated here, and none fails.
func startPayments(c *cluster.Cluster) (finish func() (payments int64, err error)) {
	var callers sync.WaitGroup
	var isOver atomic.Bool
	var count atomic.Int64
	failures := make([]error, accounts)
	for k := range accounts {
		callers.Go(func() {
			account := bank.GetAccountGrainClient(c, nameOf(k))
			_, err := account.Deposit(&bank.Money{Amount: deposit})
			payment := &bank.Payment{To: nameOf(k + 1), Amount: 100, DelayMs: 2000}
			for n := k; err == nil && !isOver.Load(); n++ {
				_, err = account.Transfer(payment)
				count.Add(1)
				payment = &bank.Payment{To: nameOf(n), Amount: 7}
				time.Sleep(50 * time.Millisecond)
			}
			failures[k] = err
		})
	}
	return func() (int64, error) {
		isOver.Store(true)
		callers.Wait()
		return count.Load(), errors.Join(failures...)
	}
}

// changeCluster returns when the four processes that remain have equally many copies.
func changeCluster(ctx context.Context, members *processes, provider *raftcluster.Provider) error {
	time.Sleep(time.Second)
	fmt.Println("  copies in each process:", countCopies(provider.Status(ctx), members))
	fmt.Println("kill -9 of the first process, and two others join")
	members.kill(0)
	if err := members.start(ctx, 2); err != nil {
		return err
	}
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		counts := countCopies(provider.Status(ctx), members)
		if slices.Equal(counts, []int{0, 12, 12, 12, 12}) {
			fmt.Println("  copies in each process:", counts)
			return nil
		}
	}
	return fmt.Errorf("waiting for the copies to move: %w", ctx.Err())
}

func countCopies(status raftcluster.Status, members *processes) []int {
	counts := make([]int, len(members.addresses))
	for _, partition := range status.Partitions {
		for _, address := range partition.Copies {
			counts[slices.Index(members.addresses, address)]++
		}
	}
	return counts
}

// checkTotals waits for the money that is still on its way.
func checkTotals(ctx context.Context, c *cluster.Cluster, want int64) error {
	for ; ; time.Sleep(100 * time.Millisecond) {
		var total, payments int64
		for k := range accounts {
			statement, err := bank.GetAccountGrainClient(c, nameOf(k)).Show(&bank.Nothing{})
			if err != nil {
				return err
			}
			total, payments = total+statement.Balance, payments+statement.Payments
		}
		switch {
		case total == accounts*deposit && payments == want:
			fmt.Printf("%d payments were each made once, and no call has failed\n", payments)
			fmt.Printf("ok: %d accounts have %d in all\n", accounts, total)
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("the total is %d after %d payments, want %d after %d",
				total, payments, accounts*deposit, want)
		}
	}
}
