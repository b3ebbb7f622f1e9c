package link

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// MessagePackage is the protobuf package of the messages of raft actors. Nothing else is decoded.
const MessagePackage protoreflect.FullName = "raftactor.v1"

// DecodeMessage decodes a message of a raft actor.
func DecodeMessage(name string, data []byte) (proto.Message, error) {
	fullName := protoreflect.FullName(name)
	if fullName.Parent() != MessagePackage {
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

// encode sets the content of an actor message.
func (m *actorMessage) encode(message proto.Message) (err error) {
	m.name = string(proto.MessageName(message))
	m.data, err = proto.Marshal(message)
	return err
}
