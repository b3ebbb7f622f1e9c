package raftactor_test

import (
	"bytes"
	"context"
	"encoding/gob"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// Commands can be protobuf messages.
func TestProtobufCommands(t *testing.T) {
	v, err := raftactor.Open(newSystem(), "sum", raftactor.Options{},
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
}

// A command with a field that this program does not know is rejected, and stops no member.
func TestUnknownFieldsAreRejected(t *testing.T) {
	system := newSystem()
	v := open(t, system, raftactor.Options{})
	defer v.Close(context.Background())
	expectBalance(t, v, "ann", 0)
	reply, err := system.Root.RequestFuture(v.PID(), &raft.Propose{Command: []byte(`{"Currency":"EUR"}`)}, time.Minute).Result()
	if rejected, ok := reply.(*raft.Rejected); !ok || rejected.Code != raft.Code_INVALID || !strings.Contains(rejected.Detail, "Currency") {
		t.Errorf("got %v, %v, want INVALID with the field", reply, err)
	}
	expectBalance(t, v, "ann", 0)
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
