package ours

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
	raftremote "example.com/raftactor/remote"
)

// These contenders take their load from one actor, which keeps all commands in flight.
var (
	messages = contender.Contender{
		Name: Name + "-messages", Kinds: contender.AnyLayout, IsVariant: true,
		Start: contender.WithLeader(startMembers, func(r *replica) contender.Replica {
			return &actorReplica{Replica: r, system: r.home.system, receive: proposeTo(r.pids[0])}
		}),
	}
	// Remoting sends plain messages from a second actor system, through remoting.
	Remoting = contender.Contender{
		Name: Name + "-remoting", Kinds: []workload.Kind{workload.InProcess, workload.InProcesses},
		IsVariant: true,
		Entry:     contender.ByRemoting,
		Start: contender.WithLeader(func(p contender.Plan) ([]contender.Replica, error) {
			return startMembersWith(p, startBesideRemoting)
		}, sendByRemoting),
	}
	// Ask calls Value.Ask, and counts a command when its subscription shows it.
	Ask = contender.Contender{
		Name: Name + "-ask", Kinds: contender.AnyLayout, IsVariant: true, Form: tally.FormJSON,
		Start: contender.WithLeader(JSON.Start, func(r *jsonReplica) contender.Replica {
			return &actorReplica{Replica: r, system: r.system, receive: askAndSubscribe(r)}
		}),
	}
)

// An actorReplica is a leader that takes its load from an actor in system.
type actorReplica struct {
	contender.Replica
	system   *actor.ActorSystem
	receive  func(actor.Context, *actorLoad)
	remoting []*remote.Remote // ends with the replica
}

// Run has a new actor do the work of all workers, until the load is over.
func (r *actorReplica) Run(ctx context.Context, l *load.Load) error {
	ctx, end := context.WithCancelCause(ctx)
	state := &actorLoad{Load: l, end: end}
	receive := func(ctx actor.Context) { r.receive(ctx, state) }
	pid := r.system.Root.Spawn(actor.PropsFromFunc(receive))
	<-ctx.Done()
	stopped := r.system.Root.StopFuture(pid).Wait()
	if err := context.Cause(ctx); !errors.Is(err, errLoadOver) {
		return err
	}
	return stopped
}

func (r *actorReplica) Stop() error {
	err := r.Replica.Stop()
	for _, remoting := range r.remoting {
		remoting.Shutdown(false)
	}
	return err
}

var errLoadOver = errors.New("the load is over")

// An actorLoad is a load as its actor sees it.
type actorLoad struct {
	*load.Load
	send     func(proposer uint64, command []byte)
	inFlight int
	end      context.CancelCauseFunc
}

// start sends the first command of each worker. send may keep the command.
func (l *actorLoad) start(send func(proposer uint64, command []byte)) {
	l.send = send
	for _, w := range l.Workers {
		l.next(w)
	}
}

func (l *actorLoad) next(w *load.Worker) {
	command := make([]byte, l.PayloadBytes)
	tally.Number(command, w.Proposer, w.Acknowledged+1)
	l.inFlight++
	l.send(w.Proposer, command)
}

// acknowledge finishes the command of a worker, and sends its next one.
func (l *actorLoad) acknowledge(proposer uint64) {
	l.inFlight--
	w := l.Workers[proposer]
	w.Finish(l.Load)
	if w.Begin(l.Load) {
		l.next(w)
	} else if l.inFlight == 0 {
		l.end(errLoadOver)
	}
}

// proposeTo sends plain messages, without a session.
func proposeTo(member *actor.PID) func(actor.Context, *actorLoad) {
	return func(ctx actor.Context, l *actorLoad) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			l.start(func(proposer uint64, command []byte) {
				ctx.Request(member, &raft.Propose{
					Command: command, Tag: proposer, TimeoutMs: load.DrainTime.Milliseconds(),
				})
			})
		case *raft.Proposed:
			l.acknowledge(m.Tag)
		case *raft.Rejected:
			l.end(fmt.Errorf("a command of proposer %d was rejected: %v", m.Tag, m))
		}
	}
}

// askAndSubscribe counts a command when the subscription shows it, so the rate is one that the
// subscriber keeps up with.
func askAndSubscribe(r *jsonReplica) func(actor.Context, *actorLoad) {
	return func(ctx actor.Context, l *actorLoad) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			r.value.Subscribe(ctx)
			done := func(_ uint64, err error) {
				if err != nil {
					l.end(err)
				}
			}
			l.start(func(_ uint64, command []byte) { r.value.Ask(ctx, r.command(command), done) })
		case *raftactor.Applied[tally.JSONCommand, uint64]:
			// A subscription may begin with the last commands of the previous load.
			if c := m.Command; c.Proposer < uint64(len(l.Workers)) &&
				c.Place > l.Workers[c.Proposer].Acknowledged {
				l.acknowledge(c.Proposer)
			}
		case *raftactor.SubscriptionEnded:
			l.end(fmt.Errorf("the subscription has ended: %w", m.Err))
		}
	}
}

// startBesideRemoting has a member share its port with Proto.Actor's remoting.
func startBesideRemoting(h *home, config raftremote.Config) error {
	connections, err := raftremote.New(config)
	if err != nil {
		return err
	}
	h.transport, h.disconnect = connections.Transport(), connections.Stop
	if err := connections.Attach(h.system); err != nil {
		return err
	}
	at := netip.MustParseAddrPort(config.Listen)
	settings := remote.Configure(at.Addr().String(), int(at.Port()), connections.Options()...)
	remote.NewRemote(h.system, settings).Start()
	return nil
}

// sendByRemoting puts the actor into a second actor system, which has only Proto.Actor's remoting.
func sendByRemoting(r *replica) contender.Replica {
	system := startRemoting()
	member := actor.NewPID(r.home.system.Address(), raft.Name(groupName(0), r.number))
	return &actorReplica{
		Replica: r, system: system, receive: proposeTo(member),
		remoting: []*remote.Remote{remote.GetRemote(system), remote.GetRemote(r.home.system)},
	}
}

// startRemoting returns a new actor system with plain remoting.
func startRemoting() *actor.ActorSystem {
	system := NewSystem()
	remote.NewRemote(system, remote.Configure("127.0.0.1", 0)).Start()
	return system
}
