package codec

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/gofeaturespb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/typepb"

	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

func withUnknownField[M proto.Message](m M) M {
	m.ProtoReflect().SetUnknown([]byte{0xf8, 0x07, 0x01})
	return m
}

func TestOnlyAMessageThatProtobufRestoresIsPlain(t *testing.T) {
	inMap := func(v *structpb.Value) *structpb.Struct {
		return &structpb.Struct{Fields: map[string]*structpb.Value{"a": v}}
	}
	inList := func(f *typepb.Field) *typepb.Type {
		return &typepb.Type{Fields: []*typepb.Field{{}, f}, Oneofs: []string{"a"}}
	}
	cycle := inMap(nil)
	cycle.Fields["a"] = structpb.NewStructValue(cycle)
	manyPaths := structpb.NewNullValue()
	for range 30 {
		both := &structpb.ListValue{Values: []*structpb.Value{manyPaths, manyPaths}}
		manyPaths = structpb.NewListValue(both)
	}
	extended := new(descriptorpb.FeatureSet)
	proto.SetExtension(extended, gofeaturespb.E_Go, new(gofeaturespb.GoFeatures))
	for name, c := range map[string]struct {
		message proto.Message
		want    bool
	}{
		"empty":           {new(typepb.Type), true},
		"list":            {inList(new(typepb.Field)), true},
		"map and oneof":   {inMap(structpb.NewStructValue(inMap(new(structpb.Value)))), true},
		"nil element":     {inList(nil), false},
		"nil in a map":    {inMap(nil), false},
		"nil wrapper":     {&structpb.Value{Kind: (*structpb.Value_ListValue)(nil)}, false},
		"unknown field":   {withUnknownField(new(typepb.Type)), false},
		"unknown in list": {inList(withUnknownField(new(typepb.Field))), false},
		"unknown in map":  {inMap(withUnknownField(new(structpb.Value))), false},
		"extension":       {extended, false},
		"dynamic":         {dynamicpb.NewMessage(cycle.ProtoReflect().Descriptor()), false},
		"cycle":           {cycle, false},
		"many paths":      {manyPaths, false},
		"empty map in a oneof": {
			structpb.NewStructValue(&structpb.Struct{Fields: map[string]*structpb.Value{}}), false,
		},
	} {
		v := reflect.ValueOf(c.message).Elem()
		if got := message.IsPlain(schema.PlanOf(v.Type()), v); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAMessageWithAnUnknownFieldIsVerified(t *testing.T) {
	state, kept := new(withUnknownField(new(typepb.Type))), new(KeptFields)
	data, err := kept.Encode(Settings{}, state)
	must(t, err)
	if kept.Verify(Settings{}, data, state) == nil {
		t.Error("got no error for a state that cannot be decoded")
	}
}
