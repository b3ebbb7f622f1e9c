package capacitytest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/internal/harness/proctest"
)

const (
	limitBytes = 512 << 20
	// heapLimitBytes is what a member derives from a container's limit.
	heapLimitBytes = limitBytes / 100 * 80
	callTimeout    = 30 * time.Second
	// wakeBatch is the number of grains to which one turn of a waker sends a message.
	wakeBatch = 2000
)

// settings are those of one process. A client has no Dir.
type settings struct {
	ID                                     uint64
	Dir, Address, Founders, Join, Remoting string
	Grains, StateBytes                     int
}

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[settings](); isChild {
		serve(s)
		return
	}
	m.Run()
}

// serve runs a member until SIGTERM, or the end of the standard input.
func serve(s settings) {
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	c, _ := configure(actor.NewActorSystem(), s)
	c.StartMember()
	<-running.Done()
	c.Shutdown(true)
}

func configure(system *actor.ActorSystem, s settings) (*cluster.Cluster, *raftcluster.Provider) {
	o := raftcluster.Options{Raft: raftactor.Options{
		ID: s.ID, Dir: s.Dir, Address: s.Address, Founders: s.Founders, Join: s.Join, Insecure: true,
	}}
	var kinds []*cluster.Kind
	if s.Dir != "" {
		o.Durable = []string{"record", "waker", "probe"}
		o.StatesOnDisk, o.MemoryBytesMax = true, heapLimitBytes
		kinds = []*cluster.Kind{
			cluster.NewKind("record", actor.PropsFromProducer(s.newRecord)),
			cluster.NewKind("waker", actor.PropsFromFunc(s.wake)),
			cluster.NewKind("probe", actor.PropsFromProducer(newProbe)),
		}
	}
	provider, err := raftcluster.New(o)
	if err != nil {
		log.Fatal(err)
	}
	at := netip.MustParseAddrPort(s.Remoting)
	return cluster.New(system, cluster.Configure("capacity", nil, nil,
		remote.Configure(at.Addr().String(), int(at.Port())),
		cluster.WithKinds(kinds...), cluster.WithRequestTimeout(callTimeout),
		provider.Configure)), provider
}

// A record is the state of a grain whose identity is a number.
type record struct {
	Count int64
	Data  []byte
}

// dataOf returns the data of a record, which has StateBytes in JSON.
func (s settings) dataOf(identity string) []byte {
	var seed [32]byte
	copy(seed[:], identity)
	data := make([]byte, s.StateBytes/4*3)
	_, _ = rand.NewChaCha8(seed).Read(data)
	return data
}

// newRecord returns a grain that adds each message to its count.
func (s settings) newRecord() actor.Actor {
	var state record
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, &state)
		case *wrapperspb.Int64Value:
			want := s.dataOf(cluster.GetClusterIdentity(ctx).Identity)
			if state.Count > 0 && !bytes.Equal(state.Data, want) {
				panic("the state is wrong")
			}
			if state.Count, state.Data = state.Count+m.Value, want; ctx.Sender() != nil {
				ctx.Respond(wrapperspb.Int64(state.Count))
			}
		}
	})
}

// wake adds one to a batch of records, beginning with the number in its identity.
func (s settings) wake(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, new(struct{}))
	case *wrapperspb.Int64Value:
		first, _ := strconv.Atoi(cluster.GetClusterIdentity(ctx).Identity)
		for k := first; k < min(first+wakeBatch, s.Grains); k++ {
			raftcluster.Tell(ctx, "record", fmt.Sprint(k), m)
		}
		ctx.Respond(m)
	}
}

// newProbe returns a grain that measures the delay of Tell. Each probe passes a Timestamp on to the
// probe "sink", which answers Empty with the longest delay since the previous Empty.
func newProbe() actor.Actor {
	var longest time.Duration
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, &longest)
		case *timestamppb.Timestamp:
			if ctx.Sender() == nil {
				longest = max(longest, time.Since(m.AsTime()))
				return
			}
			raftcluster.Tell(ctx, "probe", "sink", m)
			ctx.Respond(m)
		case *emptypb.Empty:
			ctx.Respond(durationpb.New(longest))
			longest = 0
		}
	})
}
