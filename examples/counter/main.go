// Command counter counts with a group of three raft actors. An actor sends Propose messages, and
// subscribes to Applied. Half-way, the leader stops, and the others continue.
//
// With -processes, each member is a process behind Proto.Actor's remoting, and the leader is
// killed. With -dir, the next run continues where this one ends.
//
// Read machine.go for the replicated state, member.go for the start of a raft actor, and
// incrementer.go for the actor that uses it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

type settings struct {
	dir        string
	increments int
	processes  bool
}

func main() {
	runIfChild()
	var s settings
	flag.StringVar(&s.dir, "dir", "", "the `directory` of the members' data (default: in memory)")
	flag.IntVar(&s.increments, "increments", 10_000, "the `number` of increments")
	flag.BoolVar(&s.processes, "processes", false, "run each member in a process of its own")
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := run(ctx, s, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "counter:", err)
		os.Exit(1)
	}
}

// run starts the members, counts, and stops them.
func run(ctx context.Context, s settings, out io.Writer) (err error) {
	if s.increments < 0 {
		return fmt.Errorf("-increments is %d, want at least 0", s.increments)
	}
	start, log := startActors, io.Writer(os.Stderr)
	if s.processes {
		start, log = startProcesses, io.Discard // remoting logs the end of each child as an error
	}
	system := newSystem(log)
	members, err := start(system, s.dir)
	defer func() {
		for _, m := range members {
			err = errors.Join(err, m.close())
		}
	}()
	if err != nil {
		return err
	}
	return count(ctx, system, members, s.increments, out)
}

// count has the increments proposed, and checks the value of the members that are left.
func count(
	ctx context.Context, system *actor.ActorSystem, members []member, increments int, out io.Writer,
) error {
	leader, others, err := splitLeader(ctx, system, members)
	if err != nil {
		return err
	}
	before, index, err := read(ctx, system, others[0])
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%d members start at %d; %s leads\n", len(members), before, leader.pid.Id)

	done := make(chan error, 1)
	system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
		return &incrementer{
			member: others[0].pid, fromIndex: index + 1, total: uint64(increments), out: out,
			halfWay: func() { fmt.Fprintln(out, "the leader", leader.fail()) }, done: done,
		}
	}))
	select {
	case err = <-done:
	case <-ctx.Done():
		err = fmt.Errorf("counting: %w", ctx.Err())
	}
	if err != nil {
		return err
	}

	want := before + increments
	for _, m := range others {
		value, _, err := read(ctx, system, m)
		if err != nil {
			return err
		}
		if value != want {
			return fmt.Errorf("%s has the value %d, want %d", m.pid.Id, value, want)
		}
	}
	fmt.Fprintf(out, "ok: %d increments, value %d on %d of %d members\n", increments, want,
		len(others), len(others))
	return nil
}

// splitLeader waits for a leader, and returns it and the other members.
func splitLeader(
	ctx context.Context, system *actor.ActorSystem, members []member,
) (leader member, others []member, err error) {
	client := raft.NewClient(system)
	defer client.Close()
	for {
		for k, m := range members {
			if _, err := client.Ready(ctx, m.pid); err != nil {
				return member{}, nil, err
			}
			status, err := client.Status(ctx, m.pid)
			if err == nil && status.Role == raft.Status_LEADER {
				return m, slices.Delete(slices.Clone(members), k, k+1), nil
			}
		}
	}
}

// read returns the value of a member, and the index up to which it has applied the log.
func read(
	ctx context.Context, system *actor.ActorSystem, m member,
) (value int, index uint64, err error) {
	client := raft.NewClient(system, m.pid)
	defer client.Close()
	answer, err := client.Query(ctx, nil)
	if err != nil {
		return 0, 0, err
	}
	value, err = strconv.Atoi(string(answer.Data))
	return value, uint64(answer.Index), err
}

// newSystem returns an actor system that logs only errors.
func newSystem(log io.Writer) *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelError}))
	}))
}
