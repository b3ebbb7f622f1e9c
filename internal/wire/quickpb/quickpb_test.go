package quickpb

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/raftpb"
)

// filled gives each field another value, so a field that is added to the message fails the tests.
func filled[M proto.Message](m M) M {
	fields := m.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		m.ProtoReflect().Set(fields.Get(i), map[protoreflect.Kind]protoreflect.Value{
			protoreflect.BoolKind:    protoreflect.ValueOfBool(true),
			protoreflect.BytesKind:   protoreflect.ValueOfBytes([]byte{1, byte(i)}),
			protoreflect.Int64Kind:   protoreflect.ValueOfInt64(int64(-i)),
			protoreflect.Uint32Kind:  protoreflect.ValueOfUint32(0), // it is optional
			protoreflect.Uint64Kind:  protoreflect.ValueOfUint64(1 << (6 * i)),
			protoreflect.Fixed64Kind: protoreflect.ValueOfUint64(math.MaxUint64 - uint64(i)),
		}[fields.Get(i).Kind()])
	}
	return m
}

func marshal(t testing.TB, m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestTheBytesAreThoseOfProtobuf(t *testing.T) {
	for _, m := range []*raftpb.Propose{{}, filled(&raftpb.Propose{})} {
		if got, want := AppendPropose(nil, m), marshal(t, m); !bytes.Equal(got, want) {
			t.Errorf("got %x, want %x", got, want)
		}
	}
	for _, m := range []*raftpb.Proposed{{}, filled(&raftpb.Proposed{})} {
		got, want := AppendProposed(nil, m), marshal(t, m)
		if !bytes.Equal(got, want) || !ReadProposed(want, &raftpb.Proposed{}) {
			t.Errorf("got %x, want %x, which ReadProposed reads", got, want)
		}
	}
}

func FuzzDecodersAgreeWithProtobuf(f *testing.F) {
	for _, m := range []proto.Message{filled(&raftpb.Propose{}), filled(&raftpb.Proposed{})} {
		data := marshal(f, m)
		for end := range data {
			f.Add(data[:end])
			f.Add(slices.Concat(data, data[:end]))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		buffer, reply := bytes.Clone(data), &raftpb.Proposed{}
		request, err := DecodePropose(buffer)
		isRead := ReadProposed(buffer, reply)
		clear(buffer)
		wantRequest, wantReply := &raftpb.Propose{}, &raftpb.Proposed{}
		wantErr := proto.Unmarshal(data, wantRequest)
		if (err == nil) != (wantErr == nil) || !proto.Equal(request, wantRequest) {
			t.Errorf("got %v, %v, want %v, %v", request, err, wantRequest, wantErr)
		}
		wantErr = proto.Unmarshal(data, wantReply)
		if isRead && (wantErr != nil || !proto.Equal(reply, wantReply)) {
			t.Errorf("got %v, want %v, %v", reply, wantReply, wantErr)
		}
	})
}

func BenchmarkRoundTrip(b *testing.B) {
	request, reply := filled(&raftpb.Propose{}), filled(&raftpb.Proposed{})
	buffer := make([]byte, 0, 256)
	b.Run("quick", func(b *testing.B) {
		for b.Loop() {
			_, _ = DecodePropose(AppendPropose(buffer, request))
			ReadProposed(AppendProposed(buffer, reply), &raftpb.Proposed{})
		}
	})
	b.Run("proto", func(b *testing.B) {
		for b.Loop() {
			data, _ := proto.MarshalOptions{}.MarshalAppend(buffer, request)
			_ = proto.Unmarshal(data, &raftpb.Propose{})
			data, _ = proto.MarshalOptions{}.MarshalAppend(buffer, reply)
			_ = proto.Unmarshal(data, &raftpb.Proposed{})
		}
	})
}
