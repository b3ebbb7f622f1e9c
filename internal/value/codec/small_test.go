package codec

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/value/codec/internal/carts"
)

// compareSmallEncodings checks that the shortcuts for small values write the usual bytes. It
// returns how many of them have taken the value.
func compareSmallEncodings(t *testing.T, pointer any) (taken int) {
	t.Helper()
	var root Root
	root.Fill(pointer)
	compare := func(got []byte, ok bool, want []byte, err error) {
		if root.RecordSize(0); ok {
			if taken++; err != nil || !bytes.Equal(got, want) {
				t.Fatalf("got %.1000q, want %.1000q, %v", got, want, err)
			}
		}
	}
	got, ok := root.WriteResult(1)
	want, err := MarshalPlain([]byte{1}, pointer)
	compare(got, ok, want, err)
	for _, s := range []Settings{{}, {Zones: ZonesFixed}, {Zones: ZonesLocal}} {
		got, ok := root.WriteCommand(s.StampOf(pointer).Text)
		want, err := s.MarshalCommand(pointer)
		compare(got, ok, want, err)
	}
	return taken
}

// compareSmallDecodings reports whether Read takes data. If it does, the general path must return
// the same value. Otherwise the value must stay zero.
func compareSmallDecodings(t *testing.T, data []byte, like any) (isTaken bool) {
	t.Helper()
	for _, r := range []rules{Settings{}.withZones(storedRules, OriginOld), lenientRules} {
		var root Root
		root.Fill(zeroLike(like))
		isTaken = root.Read(bytes.Clone(data))
		want := reflect.New(root.Plan.Type).Elem()
		if isTaken {
			if err := unmarshalByPlan(data, root.Plan, want, r); err != nil {
				t.Fatalf("%q is accepted, want %v", data, err)
			}
		}
		isSame := false
		if plainMessageOf(root.Plan) != nil {
			isSame = proto.Equal(root.Value.Interface().(proto.Message),
				want.Interface().(proto.Message))
		} else {
			isSame = isIdentical(root.Value, want)
		}
		if !isSame {
			t.Fatalf("%q: got %#v, want %#v", data, root.Value, want)
		}
	}
	return isTaken
}

func TestSmallMessagesHaveTheUsualEncoding(t *testing.T) {
	for name, c := range map[string]struct {
		pointer any
		isTaken bool
	}{
		"flat":             {new(wrapperspb.String("a text")), true},
		"empty":            {new(wrapperspb.Int64(0)), true},
		"open":             {new(blankCart[carts.OpenCart]()), false},
		"opaque":           {new(blankCart[carts.OpaqueCart]()), false},
		"nil":              {new(*wrapperspb.Int64Value), false},
		"large":            {new(wrapperspb.String(strings.Repeat("a", smallBytesMax))), false},
		"invalid UTF-8":    {new(wrapperspb.String("\xff")), false},
		"recursive":        {new(structpb.NewBoolValue(true)), true},
		"nil in a list":    {new(&structpb.ListValue{Values: []*structpb.Value{nil}}), false},
		"lacking required": {new(&descriptorpb.UninterpretedOption_NamePart{}), false},
	} {
		t.Run(name, func(t *testing.T) {
			if isTaken := compareSmallEncodings(t, c.pointer) > 0; isTaken != c.isTaken {
				t.Errorf("the shortcut takes the value: %v, want %v", isTaken, c.isTaken)
			}
			valid, _ := marshalCommand(c.pointer)
			if !compareSmallDecodings(t, valid, c.pointer) && c.isTaken {
				t.Errorf("Read declines %q", valid)
			}
			for round := range sampletest.Rounds(t, 1000) {
				data := damaged(rand.New(rand.NewPCG(uint64(round), 0)), append(valid, 8, 0))
				compareSmallDecodings(t, data, c.pointer)
			}
		})
	}
}

func TestEncodingsThatShareABlockStayApart(t *testing.T) {
	var root Root
	var text string
	root.Fill(&text)
	all := map[string][]byte{}
	for n := range 1000 {
		text = strings.Repeat(string(rune('a'+n%26)), 1+n*7%(smallBytesMax-2))
		encoded, ok := root.WriteCommand("")
		if !ok || root.blockBytes > blockBytesMax {
			t.Fatalf("got %v and a block of %d bytes for %q", ok, root.blockBytes, text)
		}
		all[text] = encoded
	}
	for _, encoded := range all {
		_ = append(encoded, '!') // must not reach the next encoding
	}
	for text, encoded := range all {
		if want := `"` + text + `"`; string(encoded) != want {
			t.Fatalf("got %s, want %s", encoded, want)
		}
	}
}
