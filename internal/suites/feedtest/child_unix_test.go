//go:build unix

package feedtest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proctest"
)

// A child is a member if it has a directory, and otherwise a client that follows the group.
type child struct {
	proctest.Wiring
	HistoryBytes, SnapshotEntries int
	// Members and Cursor are for a client.
	Members, Cursor string
}

func TestMain(m *testing.M) {
	c, isChild := proctest.Settings[child]()
	if !isChild {
		os.Exit(m.Run())
	}
	run := c.follow
	if c.Dir != "" {
		run = c.serve
	}
	if err := run(proctest.Running()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2) // fails the test
	}
}

// serve runs a member, and prints a line when it is ready.
func (c child) serve(ctx context.Context) error {
	o := raftactor.Options{
		Dir: c.Dir, Address: c.Address, Founders: c.Founders, Insecure: true,
		HistoryBytes: c.HistoryBytes,
	}
	if c.SnapshotEntries > 0 {
		o.Limits.SnapshotEntries, o.Limits.RetainEntries = c.SnapshotEntries, 1
	}
	v, err := raftactor.Open(newSystem(), "n", o, count)
	if err != nil {
		return err
	}
	for ctx.Err() == nil && (v.Read(ctx, func(*int) {}) != nil || v.Health(ctx) != nil) {
		time.Sleep(20 * time.Millisecond)
	}
	fmt.Println("ready")
	<-ctx.Done()
	return v.Close(context.Background())
}

// follow prints each result with its cursor.
func (c child) follow(ctx context.Context) error {
	v, err := connect(c.Members)
	if err != nil {
		return err
	}
	for r, err := range v.Follow(ctx, c.Cursor) {
		if errors.Is(err, context.Canceled) {
			break
		} else if err != nil {
			return err
		}
		fmt.Println(r.Result, r.Cursor)
	}
	return nil
}

func connect(members string) (*counter, error) {
	o := raftactor.Options{Insecure: true, Logger: hclog.NewNullLogger()}
	return raftactor.Connect(newSystem(), "n", members, o, count)
}

func newSystem() *actor.ActorSystem {
	silent := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	return actor.NewActorSystem(actor.WithLoggerFactory(silent))
}
