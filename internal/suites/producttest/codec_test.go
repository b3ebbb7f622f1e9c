package producttest

import (
	"bytes"
	"context"
	"encoding/gob"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// Commands can be protobuf messages.
func TestProtobufCommands(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v, err := raftactor.Open(newSystem(t), "sum", raftactor.Options{},
			func(sum *int64, add *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
				*sum += add.Value
				return wrapperspb.Int64(*sum), nil
			})
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close(context.Background())
		if got, err := v.Propose(t.Context(), wrapperspb.Int64(7)); err != nil || got.Value != 7 {
			t.Errorf("got %v, %v, want 7", got, err)
		}
	})
}

// A command with a field that this program does not know is rejected, and stops no member.
func TestUnknownFieldsAreRejected(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		v := open(t, system, raftactor.Options{})
		defer v.Close(context.Background())
		expectBalance(t, v, "ann", 0)
		reply, err := system.Root.RequestFuture(v.PID(), &raft.Propose{Command: []byte(`{"Currency":"EUR"}`)}, time.Minute).Result()
		if rejected, ok := reply.(*raft.Rejected); !ok || rejected.Code != raft.Code_INVALID || !strings.Contains(rejected.Detail, "Currency") {
			t.Errorf("got %v, %v, want INVALID with the field", reply, err)
		}
		expectBalance(t, v, "ann", 0)
	})
}

type gobCodec struct{}

func (gobCodec) Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(v)
	return b.Bytes(), err
}

func (gobCodec) Unmarshal(data []byte, v any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(v)
}

func TestTypesMayNotEditThemselves(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v := openValue(t, raftactor.Options{}, applyRenew)
		_, err := v.Propose(t.Context(), renew{Price: 19.99 * 1.19})
		expectError(t, err, "renew.Price")
		propose(t, v, renew{Price: 20})
		expectError(t, v.Snapshot(t.Context()), "renewals.total")
	})
}

// Each task needs the three of the stage before, so there are 3^30 paths from the last one.
func TestTasksThatPointToTheirDependenciesStopNoGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type task struct{ Needs []*task }
		add := func(all *[]*task, count int) (*task, error) {
			for range count {
				stage := len(*all) / 3
				*all = append(*all, &task{slices.Clone((*all)[3*max(stage-1, 0) : 3*stage])})
			}
			return (*all)[len(*all)-1], nil
		}
		o := reachable(t)
		o.Dir, o.InMemory = t.TempDir(), false
		v := openValue(t, o, add)
		_, err := v.Propose(t.Context(), 90)
		expectError(t, err, "the result cannot be encoded")
		restarted(t, v, o, add)
		must(t, connectValue(t, o.Address, 0, add).Read(t.Context(), func(all *[]*task) {
			if len(*all) != 90 || (*all)[89].Needs[2] != (*all)[86] {
				t.Errorf("got %d tasks, or they share nothing", len(*all))
			}
		}))
	})
}
