package main

import (
	"encoding/json"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A commandForm is the form in which a contender carries the commands of a load. Another library
// does the work of a value if its proposer encodes each command, and each replica decodes it.
type commandForm string

const (
	formBytes    commandForm = ""
	formJSON     commandForm = "json"
	formNested   commandForm = "nested"
	formProtobuf commandForm = "protobuf"
)

func (f commandForm) encode(command []byte) ([]byte, error) {
	switch f {
	case formJSON:
		return json.Marshal(newJSONCommand(command))
	case formNested:
		return json.Marshal(newOrder(command))
	case formProtobuf:
		return proto.Marshal(wrapperspb.Bytes(command))
	}
	return command, nil
}

// decode returns the number of a command that is not in the form of bytes.
func (f commandForm) decode(encoded []byte) (proposer, place uint64, err error) {
	switch f {
	case formJSON:
		var c jsonCommand
		err = json.Unmarshal(encoded, &c)
		return c.Proposer, c.Place, err
	case formNested:
		var o order
		err = json.Unmarshal(encoded, &o)
		return o.Number.Proposer, o.Number.Place, err
	}
	var c wrapperspb.BytesValue
	if err := proto.Unmarshal(encoded, &c); err != nil {
		return 0, 0, err
	}
	proposer, place = numberOf(c.Value)
	return proposer, place, nil
}
