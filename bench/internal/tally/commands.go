package tally

import (
	"encoding/json"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A Form is the form in which a contender carries the commands of a load. Another library
// does the work of a value if its proposer encodes each command, and each replica decodes it.
type Form string

// The forms.
const (
	FormBytes    Form = ""
	FormJSON     Form = "json"
	FormNested   Form = "nested"
	FormProtobuf Form = "protobuf"
)

// A JSONCommand has the number of a command as fields, and its other bytes in Data.
type JSONCommand struct {
	Proposer, Place uint64
	Data            []byte `json:",omitempty"`
}

// An Order is a nested command, of about 200 bytes in JSON.
type Order struct {
	Number   JSONCommand
	Customer string
	Placed   time.Time
	Items    []orderItem
}

type orderItem struct {
	Article      string
	Count, Cents int
}

// Encode converts a command of a load to this form.
func (f Form) Encode(command []byte) ([]byte, error) {
	switch f {
	case FormJSON:
		return json.Marshal(NewJSONCommand(command))
	case FormNested:
		return json.Marshal(NewOrder(command))
	case FormProtobuf:
		return proto.Marshal(wrapperspb.Bytes(command))
	}
	return command, nil
}

// Decode returns the number of a command that is not in the form of bytes.
func (f Form) Decode(encoded []byte) (proposer, place uint64, err error) {
	switch f {
	case FormJSON:
		var c JSONCommand
		err = json.Unmarshal(encoded, &c)
		return c.Proposer, c.Place, err
	case FormNested:
		var o Order
		err = json.Unmarshal(encoded, &o)
		return o.Number.Proposer, o.Number.Place, err
	}
	var c wrapperspb.BytesValue
	if err := proto.Unmarshal(encoded, &c); err != nil {
		return 0, 0, err
	}
	proposer, place = NumberOf(c.Value)
	return proposer, place, nil
}

// GroupCommand is the command that each host encodes for a write, and decodes at each member.
func GroupCommand(group int) JSONCommand { return JSONCommand{Proposer: uint64(group), Place: 1} }

// NewOrder returns an order with the number of a command.
func NewOrder(command []byte) Order {
	items := []orderItem{{"tea", 2, 450}, {"teapot", 1, 2990}}
	return Order{NewJSONCommand(command), "Ada Lovelace", time.Now().UTC(), items}
}

// NewJSONCommand converts a command of a load.
func NewJSONCommand(command []byte) JSONCommand {
	proposer, place := NumberOf(command)
	return JSONCommand{proposer, place, command[CommandBytesMin:]}
}
