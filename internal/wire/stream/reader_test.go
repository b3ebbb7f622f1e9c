package stream

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A fault returns the message that arrives in place of a reply, or nil, and its delay.
type fault func(reply proto.Message) (any, time.Duration)

// readThrough reads data from a member whose transport reports no losses. It returns the number of
// requested bytes.
func readThrough(t *testing.T, data []byte, f fault) (got []byte, requested int64, err error) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
	source := Source{Next: func() (Part, error) { return Part{Data: data, IsLast: true}, nil }}
	var sum atomic.Int64
	member, _ := delivery.Callback(func(message any, sender *actor.PID) {
		var reply proto.Message = &raftpb.Status{}
		if m, ok := message.(*raftpb.ReadSnapshot); ok {
			part, _ := source.Append(nil, Request{m.Offset, m.PartBytes, m.DoneOffset})
			sum.Add(int64(len(part.Data)))
			reply = &raftpb.SnapshotPart{Offset: m.Offset, Data: part.Data}
		}
		if arriving, delay := f(reply); arriving != nil {
			time.AfterFunc(delay, func() { delivery.Post(system, sender, arriving) })
		}
	}).Register(system, "member")
	got, err = io.ReadAll(NewReader(context.Background(), Config{
		System: system, Member: member, First: data[:1],
		Encode: func(r Request) proto.Message {
			return &raftpb.ReadSnapshot{Offset: r.Offset, PartBytes: r.Bytes, DoneOffset: r.Done}
		},
		Decode: func(reply any) (Part, error) {
			p := reply.(*raftpb.SnapshotPart)
			return Part{Data: p.Data, IsLast: int(p.Offset)+len(p.Data) >= len(data)}, nil
		},
	}))
	return got, sum.Load(), err
}

func TestAStreamArrivesThroughABadTransport(t *testing.T) {
	data := make([]byte, 2<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	random := rand.New(rand.NewPCG(1, 2))
	oneInFive := func(instead any) fault {
		return func(reply proto.Message) (any, time.Duration) {
			if random.IntN(5) == 0 {
				return instead, 0
			}
			return reply, 0
		}
	}
	for name, c := range map[string]struct {
		fault    fault
		bytesMax int
	}{
		"late": {func(m proto.Message) (any, time.Duration) {
			return m, 9 * time.Second
		}, len(data)},
		"any order": {func(m proto.Message) (any, time.Duration) {
			return m, time.Duration(random.IntN(1000)) * time.Millisecond
		}, len(data)},
		"lost":       {oneInFive(nil), 2 * len(data)},
		"overloaded": {oneInFive(&raftpb.Rejected{Code: raftpb.Code_OVERLOADED}), 2 * len(data)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				got, requested, err := readThrough(t, data, c.fault)
				if err != nil || !bytes.Equal(got, data) || requested > int64(c.bytesMax) {
					t.Errorf("got %d bytes and %v, and %d bytes were sent", len(got), err, requested)
				}
			})
		})
	}
}

func TestAStreamFromASilentMemberEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent := func(proto.Message) (any, time.Duration) { return nil, 0 }
		if _, _, err := readThrough(t, make([]byte, 10), silent); !errors.Is(err, errIdle) {
			t.Errorf("got %v, want %v", err, errIdle)
		}
	})
}
