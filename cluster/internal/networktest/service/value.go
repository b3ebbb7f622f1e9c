package service

import (
	"cmp"
	"context"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor"
)

// value follows docs/programming/groups.md. Its remoting carries only the pings.
type value struct {
	pings pings
	sum   *raftactor.Value[int, int, int]
}

func startValue(system *actor.ActorSystem, config *remote.Config, s Settings) *value {
	v, options := &value{pings: startPings(system, config)}, s.raftOptions()
	if s.isMember() {
		v.sum = must(raftactor.Open(system, group, options, add))
		return v
	}
	var members []string
	for _, port := range s.Links[:MemberCount] {
		members = append(members, port.Advertised)
	}
	options.Founders, options.Join = "", ""
	at := cmp.Or(s.Balancer, strings.Join(members, ","))
	v.sum = must(raftactor.Connect(system, group, at, options, add))
	return v
}

func add(sum *int, n int) (int, error) {
	*sum += n
	return *sum, nil
}

func (v *value) awaitReady(ctx context.Context) error { return v.sum.Read(ctx, func(*int) {}) }

func (v *value) call(ctx context.Context, number int) error {
	if number%2 == 1 {
		return v.sum.Read(ctx, func(*int) {})
	}
	_, err := v.sum.Propose(ctx, 1)
	return err
}

func (v *value) shutDown() error {
	err := v.sum.Close(context.Background())
	return cmp.Or(err, v.pings.shutDown())
}
