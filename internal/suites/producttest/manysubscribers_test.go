package producttest

import (
	"context"
	"encoding/json"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"example.com/raftactor"
)

// audienceSize is the number of subscribers, and also of loops over Watch and Follow.
const audienceSize = 8

type parcel struct {
	Sender countedName
	Items  []string
	Labels map[string]string
}

// A countedName counts its decodings.
type countedName string

var nameDecodings atomic.Int64

func (n countedName) MarshalText() ([]byte, error) { return []byte(n), nil }

func (n *countedName) UnmarshalText(text []byte) error {
	nameDecodings.Add(1)
	*n = countedName(text)
	return nil
}

type parcelCodec struct{}

func (parcelCodec) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (parcelCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func newParcel() parcel {
	return parcel{"ann", []string{"book", "lamp"}, map[string]string{"speed": "express"}}
}

// consumeParcel reports whether a parcel is intact, and then changes it.
func consumeParcel(p parcel) bool {
	isIntact := reflect.DeepEqual(p, newParcel())
	clear(p.Items)
	clear(p.Labels)
	return isIntact
}

func TestManySubscribersShareADecoding(t *testing.T) {
	simulate(t, func(t *testing.T) {
		before := nameDecodings.Load()
		deliverToAudience(t, raftactor.Options{}, newParcel, consumeParcel)
		// Subscribe and Follow need the command and the result, and Watch needs the command.
		if got, unshared := nameDecodings.Load()-before, int64(5*audienceSize); got >= unshared {
			t.Errorf("got %d decodings, want fewer than %d", got, unshared)
		}
	})
}

func TestManySubscribersOwnWhatACodecHasDecoded(t *testing.T) {
	simulate(t, func(t *testing.T) {
		deliverToAudience(t, raftactor.Options{Codec: parcelCodec{}}, newParcel, consumeParcel)
	})
}

func TestManySubscribersOwnTheirMessages(t *testing.T) {
	create := func() *fieldmaskpb.FieldMask {
		return &fieldmaskpb.FieldMask{Paths: []string{"the first of two paths", "the second path"}}
	}
	simulate(t, func(t *testing.T) {
		deliverToAudience(t, raftactor.Options{}, create, func(m *fieldmaskpb.FieldMask) bool {
			defer clear(m.Paths)
			return proto.Equal(m, create())
		})
	})
}

// deliverToAudience proposes a command that is also its result, and that the state keeps. Each
// stream passes what it gets to consume, and so does a last read of the state.
func deliverToAudience[C any](
	t *testing.T, o raftactor.Options, create func() C, consume func(C) bool,
) {
	type command = raftactor.WithMeta[C]
	system := newSystem(t)
	v, err := raftactor.Open(system, "g", o, func(kept *[]C, c command) (C, error) {
		*kept = append(*kept, c.Command)
		return c.Command, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close(context.Background())
	check := func(c command, index uint64, results ...C) {
		for _, got := range append(results, c.Command) {
			if !consume(got) || c.Index != index {
				t.Errorf("got a changed value, or the index %d in place of %d", c.Index, index)
			}
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	var loops, received sync.WaitGroup
	defer loops.Wait()
	defer cancel()
	received.Add(3 * audienceSize)
	for range audienceSize {
		system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				v.SubscribeFrom(ctx, "")
			case *raftactor.Applied[command, C]:
				check(m.Command, m.Index, m.Result)
				received.Done()
			}
		}))
		loops.Go(func() {
			for r, err := range v.Follow(ctx, "") {
				if c, _ := r.Command(); err == nil {
					check(c, r.Index, r.Result)
					received.Done()
				}
			}
		})
		loops.Go(func() {
			for change := range v.Watch(ctx) {
				if change.Command != nil {
					check(*change.Command, change.Index)
					received.Done()
				}
			}
		})
	}
	time.Sleep(time.Second) // all streams have begun
	if _, err := v.Propose(ctx, command{Command: create()}); err != nil {
		t.Fatal(err)
	}
	received.Wait()
	if err := v.Read(ctx, func(kept *[]C) {
		if !consume((*kept)[0]) {
			t.Error("a stream has changed the member's state")
		}
	}); err != nil {
		t.Error(err)
	}
}
