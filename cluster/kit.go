package raftcluster

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/memlimit"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
)

// adaptToKit adapts the provider to the simulation, if its actor system belongs to package
// raftactortest.
func (p *Provider) adaptToKit() {
	gate := persystem.IdleGate(p.cluster.ActorSystem)
	if gate == nil {
		return
	}
	p.kit = hooks.KitOf(p.cluster.ActorSystem)
	// The kit injects no faults into the requests of the library's own groups. Mark the cluster's
	// group as one of them, even in a client.
	persystem.SetManaged(p.cluster.ActorSystem, p.cluster.Config.Name)
	p.running = idle.NewContext(p.running, gate)
	// All simulated processes share one real process, so they must not set its memory limit.
	p.durable.MemoryLimits = func() memlimit.Limits {
		return memlimit.Limits{Hard: p.options.MemoryBytesMax}
	}
	// Listening on a real port would stop the fake time forever. A test that calls StartMember by
	// mistake panics on this invalid port instead of hanging.
	if p.cluster.Remote == nil { // newer versions have created it, with the program's configuration
		p.cluster.Config.RemoteConfig = remote.Configure("127.0.0.1", 0)
	}
	p.cluster.Config.RemoteConfig.Port = -1
}

// Unwrap lets package raftclustertest get the provider from the cluster's configuration. abort ends
// the provider's work at once, as a crash of its process would.
func (p clusterProvider) Unwrap() (_ *Provider, abort func()) { return p.Provider, p.stop }

// intercept returns the request as a call. Under the test kit, it returns the kit's replacement for
// the call, which may inject a fault.
func (r *request) intercept() hooks.Call {
	kit := r.provider.kit
	if kit == nil || r.kind == cluster.TopicActorKind {
		return grainCall{r}
	}
	message, _ := r.message.(proto.Message)
	return kit.OnGrainCall(hooks.GrainCall{
		Call: grainCall{r}, Kind: r.kind, Identity: r.identity, Message: message,
		Timeout: r.deadline - clock.Now(), Copy: r.copyWithin,
		IsUnknown: func(err error) bool { return errors.Is(err, ErrUnknown) },
		Fail: func(isUnknown bool, cause error) error {
			if isUnknown {
				return r.fail(ErrUnknown, cause)
			}
			return r.fail(ErrNotDelivered, cause)
		},
	})
}

// copyWithin returns a copy of the request with a new timeout, which the kit can send later. It
// returns nil if the message is not protobuf, or if the caller is an actor, whose context is valid
// only during its turn.
func (r *request) copyWithin(timeout time.Duration) hooks.Call {
	message, isProto := r.message.(proto.Message)
	if _, isRoot := r.from.(*actor.RootContext); !isRoot || !isProto {
		return nil
	}
	late := *r
	late.message, late.deadline = proto.Clone(message), clock.Now()+timeout
	return grainCall{&late}
}

// A grainCall is a request as a [hooks.Call].
type grainCall struct{ *request }

func (c grainCall) Send() error { return c.send() }

func (c grainCall) Await() (any, error) { return c.await() }
