//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftctl"
	"example.com/raftactor/internal/suites/powertest/control"
	"example.com/raftactor/internal/suites/powertest/ledger"
)

// A program is the user of the product during one step. Any error ends its process.
type program struct {
	ctx   context.Context
	round int
	// facts must hold when the step begins.
	facts ledger.Facts

	mu   sync.Mutex
	disk control.Client // guarded by mu, as is the standard output
}

// A server stands for one process of a user. All servers share the guest's disk, so they lose their
// power at the same instant.
type server struct {
	system  *actor.ActorSystem
	options raftactor.Options
}

// A member is the member of a group in one server.
type member = *raftactor.Value[ledger.State, string, int]

// newServer adds timeouts for an emulated processor, and frequent snapshots, to some options.
func newServer(o raftactor.Options) server {
	o.Insecure = o.Address != ""
	o.Logger = hclog.New(&hclog.LoggerOptions{Name: o.Dir, Level: hclog.Warn})
	o.PeerTimeout = time.Minute
	o.Limits = raft.Limits{
		ElectionTimeout: 2 * time.Second, RequestTimeout: time.Minute,
		DiskStallTimeout: time.Minute, SnapshotEntries: 50, RetainEntries: 5,
	}
	silent := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	return server{actor.NewActorSystem(actor.WithLoggerFactory(silent)), o}
}

// open opens a group in each of some servers.
func open(group string, servers ...server) (members []member) {
	for _, s := range servers {
		members = append(members, must(raftactor.Open(s.system, group, s.options, ledger.Apply)))
	}
	return members
}

// promise reports facts that the product has just acknowledged.
func (p *program) promise(facts ledger.Facts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	promise := ledger.Promise{Epoch: must(p.disk.Epoch()), Facts: facts}
	check(json.NewEncoder(os.Stdout).Encode(promise))
}

// perform reports the beginning and the end of an operation.
func (p *program) perform(operation ledger.Operation, do func() error) {
	report := func(progress ledger.Progress) {
		operations := map[ledger.Operation]ledger.Progress{operation: progress}
		p.promise(ledger.Facts{Operations: operations})
	}
	report(ledger.Begun)
	check(do())
	report(ledger.Finished)
}

// hasFinished reports whether an operation had finished before this step.
func (p *program) hasFinished(operation ledger.Operation) bool {
	return p.facts.Operations[operation] == ledger.Finished
}

// propose proposes a group's next commands, one at a time.
func (p *program) propose(m member, count int) {
	applied := must(p.read(m)).Count
	for range count {
		applied = must(m.Propose(p.ctx, ledger.Command(applied+1)))
		p.promise(ledger.Facts{Commands: map[string]int{m.Name(): applied}})
	}
}

// write gives a group some commands, a snapshot in each member, and further commands.
func (p *program) write(members []member) {
	p.propose(members[0], commandsBeforeSnapshot)
	for _, m := range members {
		must(p.read(m))
		check(m.Snapshot(p.ctx))
	}
	p.propose(members[0], commandsAfterSnapshot)
}

const commandsBeforeSnapshot, commandsAfterSnapshot = 6, 6

// verify checks that each member has all acknowledged commands, and that their group accepts more.
func (p *program) verify(members []member) {
	for _, m := range members {
		p.verifyState(m.Name(), must(p.read(m)))
	}
	p.propose(members[0], 1)
}

func (p *program) verifyState(group string, state ledger.State) {
	err := state.Check(p.facts.Commands[group])
	if errors.Is(err, ledger.ErrLost) {
		fmt.Fprintf(os.Stderr, "group %s: %v\n", group, err)
		os.Exit(exitLost)
	}
	if err != nil {
		fatalf("group %s: %v", group, err)
	}
}

func (p *program) read(m member) (state ledger.State, err error) {
	err = m.Read(p.ctx, func(current *ledger.State) { state = *current })
	return state, err
}

// ctl runs raftctl. Its output becomes a part of the step's log.
func ctl(args ...string) error {
	fmt.Fprintln(os.Stderr, "raftctl", args)
	if code := raftctl.Run(raftctl.NewSystem, args, os.Stderr, os.Stderr); code != 0 {
		return fmt.Errorf("raftctl %v: exit code %d", args, code)
	}
	return nil
}
