package link

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// messagePackage is the protobuf package of the messages of raft actors. Nothing else is decoded.
const messagePackage protoreflect.FullName = "raftactor.v1"

// DecodeMessage decodes a message of a raft actor.
func DecodeMessage(name string, data []byte) (proto.Message, error) {
	fullName := protoreflect.FullName(name)
	if fullName.Parent() != messagePackage {
		return nil, fmt.Errorf("%q is no message of a raft actor", name)
	}
	kind, err := protoregistry.GlobalTypes.FindMessageByName(fullName)
	if err != nil {
		return nil, fmt.Errorf("%q is not known to this version", name)
	}
	if CountParts(data, 1) > partsMax {
		return nil, fmt.Errorf("%q has more than %d parts", name, partsMax)
	}
	message := kind.New().Interface()
	return message, proto.Unmarshal(data, message)
}

// CountParts counts the fields with a length in an encoded protobuf message, down to a depth. An
// empty one needs 2 bytes there, and a hundred in memory.
func CountParts(data []byte, depth int) (count int) {
	for len(data) > 0 && depth > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return count // Unmarshal returns the error
		}
		data = data[n:]
		if kind == protowire.BytesType {
			part, _ := protowire.ConsumeBytes(data)
			count += 1 + CountParts(part, depth-1)
		}
		if n = protowire.ConsumeFieldValue(number, kind, data); n < 0 {
			return count
		}
		data = data[n:]
	}
	return count
}

// NewRejected returns a raftactor.v1.Rejected as the reply to a request, which may be nil.
func NewRejected(request proto.Message, code, outcome protoreflect.Name,
	detail string,
) proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(messagePackage + ".Rejected")
	if err != nil {
		return nil // there is no raft actor in this program
	}
	m := kind.New()
	fields := m.Descriptor().Fields()
	for name, value := range map[protoreflect.Name]protoreflect.Name{
		"code":    code,
		"outcome": outcome,
	} {
		f := fields.ByName(name)
		m.Set(f, protoreflect.ValueOfEnum(f.Enum().Values().ByName(value).Number()))
	}
	m.Set(fields.ByName("detail"), protoreflect.ValueOfString(strings.ToValidUTF8(detail, "?")))
	if tagged, ok := request.(interface{ GetTag() uint64 }); ok {
		m.Set(fields.ByName("tag"), protoreflect.ValueOfUint64(tagged.GetTag()))
	}
	return m.Interface()
}

func encodeMessage(m proto.Message) (name string, data []byte) {
	data, err := proto.Marshal(m)
	if err != nil {
		return "", nil
	}
	return string(proto.MessageName(m)), data
}
