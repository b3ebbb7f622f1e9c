package ours

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// Echo has the messages of raftactor-remoting, and a plain actor that answers each at once. It
// shows the cost of the hop through Proto.Actor's remoting, which no other library has.
var Echo = contender.Contender{
	Name: "floor-echo", Kinds: []workload.Kind{workload.InProcesses}, IsVariant: true,
	Entry: contender.AtEcho,
	Start: startEcho,
}

// An echo takes its load only as messages.
type echo struct{ tally.Machine }

func startEcho(contender.Plan) ([]contender.Replica, error) {
	server, client := startRemoting(), startRemoting()
	e := &echo{}
	pid := server.Root.Spawn(actor.PropsFromFunc(e.receive))
	return []contender.Replica{&actorReplica{
		Replica: e, system: client, receive: proposeTo(actor.NewPID(pid.Address, pid.Id)),
		remoting: []*remote.Remote{remote.GetRemote(client), remote.GetRemote(server)},
	}}, nil
}

func (e *echo) receive(ctx actor.Context) {
	if m, ok := ctx.Message().(*raft.Propose); ok {
		e.Record(m.Command)
		_, place := tally.NumberOf(m.Command)
		ctx.Respond(&raft.Proposed{Index: place, Term: 1, Tag: m.Tag})
	}
}

func (*echo) Lead(context.Context) error { return nil }

func (*echo) Propose(context.Context, []byte) error { return contender.ErrFollows }

func (*echo) Read(context.Context) error { return contender.ErrFollows }

func (*echo) Stop() error { return nil }
