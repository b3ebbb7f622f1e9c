package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	raftremote "example.com/raftactor/remote"
)

// These contenders take their load from one actor, which keeps all commands in flight.
var (
	ourMessages = contender{
		name: ownName + "-messages", kinds: anyLayout, isVariant: true,
		start: withLeader(startOurs, func(r *ourReplica) replica {
			return &actorReplica{replica: r, system: r.home.system, receive: proposeTo(r.pids[0])}
		}),
	}
	ourRemoting = contender{
		name: ownName + "-remoting", kinds: []kind{inProcess, inProcesses}, isVariant: true,
		entry: byRemoting,
		start: withLeader(func(p plan) ([]replica, error) {
			return startOursWith(p, startBesideRemoting)
		}, sendByRemoting),
	}
	ourAsk = contender{
		name: ownName + "-ask", kinds: anyLayout, isVariant: true, form: formJSON,
		start: withLeader(openJSON.start, func(r *jsonReplica) replica {
			return &actorReplica{replica: r, system: r.system, receive: askAndSubscribe(r)}
		}),
	}
)

// An actorReplica is a leader that takes its load from an actor in system.
type actorReplica struct {
	replica
	system   *actor.ActorSystem
	receive  func(actor.Context, *actorLoad)
	remoting []*remote.Remote // ends with the replica
}

// withLeader returns a function that starts replicas, and wraps the one that will lead.
func withLeader[R replica](
	start func(plan) ([]replica, error), wrap func(R) replica,
) func(plan) ([]replica, error) {
	return func(p plan) ([]replica, error) {
		replicas, err := start(p)
		if err == nil && p.here[0] == 1 {
			replicas[0] = wrap(replicas[0].(R))
		}
		return replicas, err
	}
}

// run has a new actor do the work of all workers, until the load is over.
func (r *actorReplica) run(ctx context.Context, l *load) error {
	ctx, end := context.WithCancelCause(ctx)
	state := &actorLoad{load: l, end: end}
	receive := func(ctx actor.Context) { r.receive(ctx, state) }
	pid := r.system.Root.Spawn(actor.PropsFromFunc(receive))
	<-ctx.Done()
	stopped := r.system.Root.StopFuture(pid).Wait()
	if err := context.Cause(ctx); !errors.Is(err, errLoadOver) {
		return err
	}
	return stopped
}

func (r *actorReplica) stop() error {
	err := r.replica.stop()
	for _, remoting := range r.remoting {
		remoting.Shutdown(false)
	}
	return err
}

var errLoadOver = errors.New("the load is over")

// An actorLoad is a load as its actor sees it.
type actorLoad struct {
	*load
	send     func(proposer uint64, command []byte)
	inFlight int
	end      context.CancelCauseFunc
}

// start sends the first command of each worker. send may keep the command.
func (l *actorLoad) start(send func(proposer uint64, command []byte)) {
	l.send = send
	for _, w := range l.workers {
		l.next(w)
	}
}

func (l *actorLoad) next(w *worker) {
	command := make([]byte, l.payloadBytes)
	number(command, w.proposer, w.acknowledged+1)
	l.inFlight++
	l.send(w.proposer, command)
}

// acknowledge finishes the command of a worker, and sends its next one.
func (l *actorLoad) acknowledge(proposer uint64) {
	l.inFlight--
	w := l.workers[proposer]
	w.finish(l.load)
	if w.begin(l.load) {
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
					Command: command, Tag: proposer, TimeoutMs: drainTime.Milliseconds(),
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
		case *raftactor.Applied[jsonCommand, uint64]:
			// A subscription may begin with the last commands of the previous load.
			if c := m.Command; c.Proposer < uint64(len(l.workers)) &&
				c.Place > l.workers[c.Proposer].acknowledged {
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
func sendByRemoting(r *ourReplica) replica {
	system := startRemoting()
	member := actor.NewPID(r.home.system.Address(), raft.Name(ourGroup(0), r.number))
	return &actorReplica{
		replica: r, system: system, receive: proposeTo(member),
		remoting: []*remote.Remote{remote.GetRemote(system), remote.GetRemote(r.home.system)},
	}
}

// startRemoting returns a new actor system with plain remoting.
func startRemoting() *actor.ActorSystem {
	system := newSystem()
	remote.NewRemote(system, remote.Configure("127.0.0.1", 0)).Start()
	return system
}
