package codec

import (
	"bytes"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/typepb"
)

func TestOnlyAValidCommandOfTheSameTypeIsKnownValid(t *testing.T) {
	long := strings.Repeat("x", smallBytesMax)
	for name, c := range map[string]struct {
		command any
		want    bool
	}{
		"JSON":          {&struct{ Name string }{long}, true},
		"message":       {new(&typepb.Type{Name: long, Fields: []*typepb.Field{{}}}), true},
		"oneof":         {new(structpb.NewStringValue(long)), true},
		"small":         {new(&typepb.Type{Name: "a"}), false},
		"unknown field": {new(withUnknownField(&typepb.Type{Name: long})), false},
	} {
		data, err := marshalCommand(c.command)
		must(t, err)
		p, _, _ := rootOf(c.command)
		if got := isKnownValid(p, data); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
		var own, other Root
		own.Fill(zeroLike(c.command))
		other.Fill(new(int))
		isValid := UnmarshalProposed(data, zeroLike(c.command)) == nil
		if got := own.Accepts(data); got != isValid {
			t.Errorf("%s: got accepted %v, want %v", name, got, isValid)
		}
		if other.Accepts(data) || own.Accepts(append(bytes.Clone(data), 0xff)) {
			t.Errorf("%s: a different type accepts the command, or a damaged one is accepted", name)
		}
	}
}
