package raftactortest_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/raftactortest"
)

// protoCodec is a program's own use of protobuf for results, which loses nil.
type protoCodec struct{ jsonCodec }

func (c protoCodec) Marshal(v any) ([]byte, error) {
	if m, ok := v.(**structpb.Value); ok {
		return proto.Marshal(*m)
	}
	return c.jsonCodec.Marshal(v)
}

func (c protoCodec) Unmarshal(data []byte, v any) error {
	if m, ok := v.(**structpb.Value); ok {
		*m = new(structpb.Value)
		return proto.Unmarshal(data, *m)
	}
	return c.jsonCodec.Unmarshal(data, v)
}

func checkResult[R any](o raftactor.Options, result R) error {
	return raftactortest.Check(o, func(*int, int) (R, error) { return result, nil }, 1)
}

func TestCheckReportsANilMessageThatArrivesAsAnEmptyOne(t *testing.T) {
	type batch struct {
		First *structpb.Value
		Rest  []*structpb.Value
		State *raft.Status
	}
	none := raftactor.Options{}
	var missing *structpb.Value
	status := &raft.Status{Members: []*raft.MemberInfo{nil}}
	list := &structpb.ListValue{Values: []*structpb.Value{structpb.NewBoolValue(true), nil}}
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"nil":                   {checkResult(none, missing), ""},
		"empty":                 {checkResult(none, &structpb.Value{}), ""},
		"nil outside a message": {checkResult(none, batch{Rest: []*structpb.Value{nil}}), ""},
		"in a list":             {checkResult(none, list), "result.Values[1] is a nil message"},
		"in a list in a struct": {checkResult(none, batch{State: status}), "result.State.Members[0]"},
		"in a map": {
			checkResult(none, &structpb.Struct{Fields: map[string]*structpb.Value{"a": nil}}),
			"result.Fields[a] is",
		},
		"in a oneof": {checkResult(none, structpb.NewListValue(nil)), "result.Kind.ListValue is"},
		"a Codec that loses it": {
			checkResult(raftactor.Options{Codec: protoCodec{}}, missing), "result is a nil message",
		},
		"a Codec that keeps it": {
			checkResult(raftactor.Options{Codec: jsonCodec{}}, missing), "",
		},
	} {
		if (c.err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(c.err), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
}
