package codec

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/typepb"
)

func TestTheHashOfAnAnyDependsOnlyOnItsContent(t *testing.T) {
	pack := func(m proto.Message) *anypb.Any {
		packed, err := anypb.New(m)
		must(t, err)
		return packed
	}
	for name, stateOf := range map[string]func(*anypb.Any) any{
		"the state": func(a *anypb.Any) any { return a },
		"in a map":  func(a *anypb.Any) any { return &map[int]*anypb.Any{1: a} },
		"embedded":  func(a *anypb.Any) any { return &struct{ *anypb.Any }{a} },
		"in an Any": func(a *anypb.Any) any { return &struct{ Last *anypb.Any }{pack(a)} },
		"in a message": func(a *anypb.Any) any {
			return &typepb.Type{Options: []*typepb.Option{{Value: a}, nil}}
		},
	} {
		hash := func(last int) uint64 {
			m, err := structpb.NewStruct(map[string]any{"a": 1, "b": 2, "c": 3, "d": last})
			must(t, err)
			packed := pack(m)
			before := bytes.Clone(packed.Value)
			sum, err := Hash(stateOf(packed), nil)()
			if must(t, err); !bytes.Equal(packed.Value, before) {
				t.Fatalf("%s: the hash has changed the state", name)
			}
			return sum
		}
		for range 50 {
			if one, same, other := hash(4), hash(4), hash(5); one != same || one == other {
				t.Fatalf("%s: got %x and %x for one content, and %x for another",
					name, one, same, other)
			}
		}
	}
}
