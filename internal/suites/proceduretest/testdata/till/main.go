// Till is a member for tests of groups with two releases, so it must also build with the last
// release. It takes its options from the environment, and answers each line of its input with one
// line:
//
//	lead    become the leader
//	crowd   have 50 concurrent callers sell and read at the member, and 50 at a new client
//	count   print the number of sales
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

type totals struct{ Count uint64 }

type sale struct{ ReceiptBytes int }

// MinVersion lets a program with any version sell without raising the group's required version.
func (sale) MinVersion() uint32 { return 0 }

func (t *totals) apply(s sale) (string, error) {
	t.Count++
	return strings.Repeat("x", s.ReceiptBytes), nil
}

type till struct {
	*raftactor.Value[totals, sale, string]
	options raftactor.Options
}

func main() {
	version := flag.Uint("version", 0, "the value of Options.Version")
	idle := flag.Int("idle", 0, "the number of further groups, which get no commands")
	flag.Parse()
	options, err := raftactor.OptionsFromEnv()
	if err != nil {
		log.Fatal(err)
	}
	options.Version = uint32(*version)
	system := newSystem()
	member, err := raftactor.Open(system, "till", options, (*totals).apply)
	if err != nil {
		log.Fatal(err)
	}
	for k := range *idle {
		_, err := raftactor.Open(system, fmt.Sprint("idle-", k), options, (*totals).apply)
		if err != nil {
			log.Fatal(err)
		}
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		answer, err := till{member, options}.run(lines.Text())
		if err != nil {
			log.Fatalf("%s: %v", lines.Text(), err)
		}
		fmt.Println(answer)
	}
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.Default()
	}))
}

func (t till) run(order string) (answer string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var now totals
	if err := t.Read(ctx, func(state *totals) { now = *state }); err != nil {
		return "", err
	}
	switch order {
	case "lead":
		return "", t.TransferLeadership(ctx, t.options.ID)
	case "crowd":
		return "", t.crowd(ctx)
	case "count":
		return fmt.Sprint(now.Count), nil
	}
	return "", errors.New("unknown order")
}

var countPlus = raftactor.NewQuery("countPlus", func(t *totals, n uint64) (uint64, error) {
	return t.Count + n, nil
})

func (t till) crowd(ctx context.Context) error {
	client, err := raftactor.Connect(newSystem(), "till", t.options.Address,
		raftactor.Options{Insecure: true}, (*totals).apply)
	if err != nil {
		return err
	}
	defer client.Close(ctx)
	var callers sync.WaitGroup
	var failures [100]error
	for n := range len(failures) / 2 {
		callers.Go(func() { failures[2*n] = t.sellAndRead(ctx, n) })
		callers.Go(func() { failures[2*n+1] = till{Value: client}.sellAndRead(ctx, n) })
	}
	callers.Wait()
	return errors.Join(failures[:]...)
}

// sellAndRead checks that caller n gets its own receipt and its own answers, and no older count.
func (t till) sellAndRead(ctx context.Context, n int) error {
	if receipt, err := t.Propose(ctx, sale{ReceiptBytes: n}); err != nil || len(receipt) != n {
		return fmt.Errorf("got the receipt %q, %v, want %d bytes", receipt, err, n)
	}
	var before, after uint64
	for range 10 {
		own := uint64(n) << 32
		answer, err := countPlus.Get(ctx, t.Value, own)
		err = errors.Join(err, t.Read(ctx, func(state *totals) { after = state.Count }))
		if count := answer - own; err != nil || count < before || count > after {
			return fmt.Errorf("got the count %d, %v, want %d to %d", count, err, before, after)
		}
		before = after
	}
	return nil
}
