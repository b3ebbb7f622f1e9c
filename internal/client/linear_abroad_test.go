package client

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
)

// connectAbroad puts some clients into another actor system. Messages between the two systems are
// lost or late as often as the weather says, and sometimes the loss is reported.
func (t *trial) connectAbroad() {
	t.Remoting = actortest.NewRemoting(t.TB)
	t.Remoting.Immediate = true
	t.Remoting.Connect("members:1", t.System)
	t.abroad = t.Remoting.Join("clients:1")
	for i := range t.Founders {
		t.Founders[i].Address = "members:1"
	}
	t.Remoting.Fault = func(p *actortest.Parcel) int {
		switch {
		case t.Chance(t.weather.lose):
			t.counts["parcels lost"]++
			if t.Chance(200) {
				t.counts["addresses lost"]++
				t.latePosts = append(t.latePosts, func() {
					t.abroad.EventStream.Publish(&node.AddressUnreachable{Address: "members:1"})
				})
			}
			return 0
		case t.Chance(t.weather.lateRequest):
			t.counts["parcels late"]++
			t.latePosts = append(t.latePosts, func() { t.Remoting.Hand(p, t.other(p)) })
			return 0
		case p.Target.Address == "clients:1" && t.Chance(t.weather.repeat):
			// remoting repeats nothing that has an effect
			return 2
		default:
			return 1
		}
	}
}

// other is the system that a parcel goes to.
func (t *trial) other(p *actortest.Parcel) *actor.ActorSystem {
	if p.Target.Address == "clients:1" {
		return t.abroad
	}
	return t.System
}
