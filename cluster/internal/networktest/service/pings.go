package service

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/servicetest"
)

const pingInterval = 25 * time.Millisecond

const echoName = "echo"

// spawnEcho spawns the actor that echoes pings and counts echoes. Call it before remoting starts: a
// message that arrives during a spawn breaks Proto.Actor's default mailbox for good.
func spawnEcho(system *actor.ActorSystem, r *reporter) {
	servicetest.Must(system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *timestamppb.Timestamp:
			echo := wrapperspb.Int64(m.AsTime().UnixNano())
			ctx.RequestWithCustomSender(ctx.Sender(), echo, system.NewLocalPID(echoName))
		case *wrapperspb.Int64Value:
			r.update(ctx.Sender().Address, func(p *Peer) {
				p.Echoes++
				p.LastEchoed = time.Unix(0, m.Value)
			})
		}
	}), echoName))
}

// ping is the application's own traffic. It sends the time to all other processes, which echo it.
func ping(running context.Context, system *actor.ActorSystem, s Settings, r *reporter) {
	sender := system.NewLocalPID(echoName)
	for ; running.Err() == nil; time.Sleep(pingInterval) {
		for _, address := range s.Peers {
			if address != s.Remoting {
				r.update(address, func(p *Peer) { p.Pings++ })
				to := actor.NewPID(address, echoName)
				system.Root.RequestWithCustomSender(to, timestamppb.Now(), sender)
			}
		}
	}
}

// pings is a program without Raft.
type pings struct{ remote *remote.Remote }

func startPings(system *actor.ActorSystem, config *remote.Config) pings {
	r := remote.NewRemote(system, config)
	r.Start()
	return pings{r}
}

func (pings) awaitReady(context.Context) error { return nil }
func (pings) call(context.Context, int) error  { return nil }

func (p pings) shutDown() error {
	p.remote.Shutdown(false)
	return nil
}
