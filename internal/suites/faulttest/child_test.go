//go:build unix

package faulttest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/persystem"
)

// A childConfig turns the test binary into a user's program.
type childConfig struct {
	Groups  []string
	Options raftactor.Options
	// Connect has the addresses of members, for a process without one.
	Connect    string
	IsDiskFull bool
	// IsNumbers: the process runs runNumbersMember instead, with Options.
	IsNumbers bool
}

// A child is the program under test. It serves the test on its standard input and output.
type child struct {
	values []*raftactor.Value[list, command, digest]
	// watched are the latest states of Watch. A gap or a repetition changes all later ones.
	watched []atomic.Pointer[digest]
	// answers are the latest ones of a watched query.
	answers []atomic.Pointer[digest]
	tenants *tenants
}

func newChild(groupCount int) *child {
	return &child{
		values:  make([]*raftactor.Value[list, command, digest], groupCount),
		watched: make([]atomic.Pointer[digest], groupCount),
		answers: make([]atomic.Pointer[digest], groupCount),
	}
}

// runChild runs until the test closes the standard input.
func runChild(cfg childConfig) error {
	if cfg.IsNumbers {
		return runNumbersMember(cfg.Options)
	}
	if cfg.IsDiskFull {
		if err := fillDisk(); err != nil {
			return err
		}
	}
	c := newChild(len(cfg.Groups))
	c.openAll(cfg)
	return proctest.Serve(c)
}

// openAll opens several groups at a time, because a member that joins waits for its group. The
// first error ends the process.
func (c *child) openAll(cfg childConfig) {
	cfg.Options.Logger = hclog.New(&hclog.LoggerOptions{DisableTime: true})
	system := actor.NewActorSystem()
	// Each start draws from how many calls in flight the process forms bursts.
	persystem.EdgesOf(system).Bursts = &persystem.BurstProbe{From: 1 << rand.N(5)}
	c.tenants = &tenants{system: system, options: cfg.Options, values: map[string]*listValue{}}
	parallel.Each(len(cfg.Groups), groupsAtOnce, func(group int) {
		if err := c.open(system, cfg, group); err != nil {
			exit(err)
		}
	})
}

func (c *child) open(system *actor.ActorSystem, cfg childConfig, group int) (err error) {
	if name := cfg.Groups[group]; cfg.Connect != "" {
		c.values[group], err = raftactor.Connect(system, name, cfg.Connect, cfg.Options, apply)
	} else {
		c.values[group], err = raftactor.Open(system, name, cfg.Options, apply)
	}
	if err != nil {
		return err
	}
	c.watched[group].Store(new(digest))
	c.answers[group].Store(new(digest))
	go c.watch(group)
	go c.watchQuery(group)
	go func() {
		<-c.values[group].Done()
		if err := c.values[group].Err(); err != nil {
			exit(err)
		}
	}()
	return nil
}

func (c *child) watch(group int) {
	for change, err := range c.values[group].Watch(context.Background()) {
		if err != nil { // the test notices a Watch that stays behind
			fmt.Fprintln(os.Stderr, "Watch has ended:", err)
			return
		}
		now := change.State.Digest
		if before := c.watched[group].Swap(&now); now.Length < before.Length {
			exit(fmt.Errorf("watching: got %v after %v", now, *before))
		}
	}
}

func (c *child) watchQuery(group int) {
	for now, err := range valuesQuery.Watch(context.Background(), c.values[group], true) {
		if err != nil {
			fmt.Fprintln(os.Stderr, "Query.Watch has ended:", err)
			return
		}
		if before := c.answers[group].Swap(&now); now.Length < before.Length {
			exit(fmt.Errorf("watching a query: got %v after %v", now, *before))
		}
	}
}

// fillDisk makes every write after the first blocks of a file fail.
func fillDisk() error {
	signal.Ignore(syscall.SIGXFSZ)
	return syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: 8192, Max: 8192})
}

// failurePrefix marks the line with the reason for which a child ends.
const failurePrefix = "exit: "

func exit(err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s%q\n", failurePrefix, err)
		os.Exit(1)
	}
	os.Exit(0)
}
