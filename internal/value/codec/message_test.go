package codec

import (
	"bytes"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/carts"
	"example.com/raftactor/internal/value/codec/internal/trail"
)

// A cart is a pointer to the message of any API.
type cart[T any] interface {
	*T
	proto.Message
	GetItems() map[string]int64
	GetParts() []*T
	GetByName() map[string]*T
	GetSaved() *T
	GetGift() *T
}

func fieldNamed(m proto.Message, name protoreflect.Name) protoreflect.FieldDescriptor {
	return m.ProtoReflect().Descriptor().Fields().ByName(name)
}

// mutable returns a field of a message, which it allocates.
func mutable(m proto.Message, name protoreflect.Name) protoreflect.Value {
	return m.ProtoReflect().Mutable(fieldNamed(m, name))
}

func addPart(m, part proto.Message) {
	mutable(m, "parts").List().Append(protoreflect.ValueOfMessage(part.ProtoReflect()))
}

// blankCart has an empty map or a nil message in each kind of place.
func blankCart[T any, P cart[T]]() P {
	c, part := P(new(T)), P(new(T))
	addPart(c, part)
	addPart(c, P(new(T)))
	c.GetParts()[1] = nil
	mutable(c, "by_name")
	c.GetByName()["nil"], c.GetByName()["plain"] = nil, new(T)
	saved, gift := mutable(c, "saved").Message(), mutable(c, "gift").Message()
	for _, m := range []proto.Message{c, part, saved.Interface(), gift.Interface()} {
		mutable(m, "items")
	}
	return c
}

func wantBlanks[T any, P cart[T]](t *testing.T, way string, c P) {
	t.Helper()
	for i, m := range []P{c, c.GetParts()[0], c.GetSaved(), c.GetGift()} {
		if m.GetItems() == nil {
			t.Errorf("%s: map %d has become nil", way, i)
		}
	}
	if byName := c.GetByName(); c.GetParts()[1] != nil || byName["nil"] != nil ||
		P(byName["plain"]).GetItems() != nil {
		t.Errorf("%s: a nil message or map is no longer nil", way)
	}
}

func testMessages[T any, P cart[T]](t *testing.T) {
	c := blankCart[T, P]()
	wantBlanks(t, "a whole state", restored(t, c).(P))
	wantBlanks(t, "a field", restored(t, &struct{ Cart P }{c}).(*struct{ Cart P }).Cart)
	wantBlanks(t, "a clone", clone.Of(c))
	inTable := restored(t, new(tableOf(map[int]P{1: c}))).(*table[int, P])
	wantBlanks(t, "a table", inTable.stored().all[0].value)
	if Diff(c, proto.Clone(c)) == "" {
		t.Error("Diff does not see the blanks")
	}

	var open carts.OpenCart // the program changes its API
	must(t, decode(bytes.NewReader(snapshot(t, c)), &open, false))
	wantBlanks(t, "the open API", &open)
	other := P(new(T))
	must(t, decode(bytes.NewReader(snapshot(t, &open)), other, false))
	wantBlanks(t, "from the open API", other)

	data, err := marshalCommand(&c)
	must(t, err)
	var command P
	if must(t, UnmarshalProposed(data, &command)); !proto.Equal(command, c) {
		t.Errorf("got the command %v, want %v", command, c)
	}
	P(command.GetSaved()).ProtoReflect().SetUnknown([]byte{0x78, 1})
	data, err = marshalCommand(&command)
	if must(t, err); !errors.Is(UnmarshalProposed(data, new(P)), ErrUnknownField) {
		t.Error("an unknown field within a lazy one is accepted")
	}

	graph := P(new(T))
	for range 60 {
		outer := P(new(T))
		addPart(outer, graph)
		addPart(outer, graph)
		graph = outer
	}
	_, err = Hash(graph, nil)()
	wantError(t, err, "would repeat shared values")

	addPart(c, c)
	_, errState := capture(c, nil)
	_, errCommand := marshalCommand(&c)
	if !errors.Is(errState, trail.ErrCycle) || !errors.Is(errCommand, trail.ErrCycle) {
		t.Errorf("got %v and %v for a cycle", errState, errCommand)
	}
}

func TestMessagesOfEachAPI(t *testing.T) {
	t.Run("open", testMessages[carts.OpenCart])
	t.Run("hybrid", testMessages[carts.HybridCart])
	t.Run("opaque", testMessages[carts.OpaqueCart])
}
