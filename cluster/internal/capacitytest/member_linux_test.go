package capacitytest

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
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

// data describes the records.
type data struct{ Grains, StateBytes int }

// settings are those of one process.
type settings struct {
	proctest.Wiring
	data
}

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[settings](); isChild {
		running, n := proctest.Running(), startNode(s, slog.NewTextHandler(os.Stderr, nil))
		<-running.Done()
		n.Shutdown(true)
		return
	}
	m.Run()
}

// startNode starts a member, or a client that does not know the kinds.
func startNode(s settings, logs slog.Handler) *servicetest.Node {
	config := servicetest.Config{
		Name: "capacity", Options: raftcluster.Options{Raft: servicetest.RaftOptions(s.Wiring)},
		Remoting: servicetest.RemoteConfig(s.Wiring), RequestTimeout: callTimeout,
	}
	if s.Dir != "" {
		config.Options.Durable = []string{"record", "waker", "probe"}
		config.Options.StatesOnDisk, config.Options.MemoryBytesMax = true, heapLimitBytes
		config.Kinds = map[string]actor.Producer{
			"record": s.newRecord, "probe": newProbe,
			"waker": func() actor.Actor { return actor.ReceiveFunc(s.wake) },
		}
	}
	n := servicetest.NewNode(servicetest.NewSystem(logs), config)
	n.Start()
	return n
}

// A record is the state of a grain whose identity is a number.
type record struct {
	Count int64
	Data  []byte
}

// dataOf returns the data of a record, which has StateBytes in JSON.
func (d data) dataOf(identity string) []byte {
	var seed [32]byte
	copy(seed[:], identity)
	random := make([]byte, d.StateBytes/4*3)
	_, _ = rand.NewChaCha8(seed).Read(random)
	return random
}

// newRecord returns a grain that adds each message to its count.
func (d data) newRecord() actor.Actor {
	var state record
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, &state)
		case *wrapperspb.Int64Value:
			want := d.dataOf(cluster.GetClusterIdentity(ctx).Identity)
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
func (d data) wake(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, new(struct{}))
	case *wrapperspb.Int64Value:
		first, _ := strconv.Atoi(cluster.GetClusterIdentity(ctx).Identity)
		for k := first; k < min(first+wakeBatch, d.Grains); k++ {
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
