package request

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"time"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// This file encodes a forwarded burst and the parts of its answer. /remote/PROTOCOL.md specifies
// both. They are never stored.

// These kinds continue the list forwardedKinds.
const kindBurst, kindBurstReplies = 9, 10

var errBurst = errors.New("invalid burst")

func appendBurst(data []byte, c *Request) []byte {
	commands := c.Burst().Commands
	data = appendNumbers(append(data, kindBurst), c.Order.Stream, c.Order.Number, c.Order.After,
		uint64(len(commands)))
	for k := range commands {
		command := &commands[k]
		data = appendNumbers(data, uint64(command.Timeout.Milliseconds()), uint64(command.Version))
		data = appendField(data, command.Payload)
	}
	return data
}

// decodeBurst accepts only commands that [Decode] would accept as messages.
func decodeBurst(encoded []byte, reply func([]byte)) (*forwardedBurst, error) {
	in := fieldReader{data: bytes.Clone(encoded[1:])}
	order, count := Order{in.number(), in.number(), in.number()}, in.number()
	isOrderValid := order == Order{} ||
		order.Stream != 0 && order.After < order.Number && order.Number < math.MaxUint64-BurstMax
	if count == 0 || count > BurstMax || !isOrderValid {
		return nil, errBurst
	}
	b := &forwardedBurst{reply: reply}
	b.burst.Sender, b.burst.Bundle.Requests = b, int(count)
	b.burst.Commands = make([]BurstCommand, count)
	for k := range b.burst.Commands {
		command := &b.burst.Commands[k]
		ms, version := min(in.number(), uint64(TimeoutMax.Milliseconds())), in.number()
		command.Timeout, command.Version = time.Duration(ms)*time.Millisecond, uint32(version)
		command.Payload = in.field()
		c, err := session.Decode(command.Payload)
		if err != nil || c.Kind != session.KindSessionCommand || c.Session == 0 ||
			len(c.Data) > BurstCommandBytesMax || ms == 0 || version > math.MaxUint32 {
			return nil, errBurst
		}
	}
	if len(in.data) > 0 {
		return nil, errBurst
	}
	b.request.Order, b.request.Responder = order, &b.burst
	b.fill(&b.request, 0)
	return b, nil
}

// newReplies returns an empty part of an answer, with room for count replies like the first one.
func newReplies(count, resultBytes int) []byte {
	const usualFieldBytes = 12
	room := min(count*(usualFieldBytes+resultBytes), repliesBytesMax)
	return append(make([]byte, 0, 1+room), kindBurstReplies)
}

func appendReply(data []byte, k int, r *Reply) []byte {
	if r.Rejected != nil {
		rejected, _ := proto.Marshal(withoutLocalPID(r.Rejected)) // its text is valid
		return appendField(appendNumbers(data, uint64(k), 0), rejected)
	}
	data = appendNumbers(data, uint64(k), 1+uint64(r.DetailBytes), uint64(r.Index), uint64(r.Term))
	return appendField(data, r.Result)
}

// readReplies calls deliver with each reply in a part of the answer to a burst of count commands.
func readReplies(encoded []byte, count int, deliver func(k int, r *Reply)) error {
	in := fieldReader{data: encoded[1:]}
	var r Reply
	for len(in.data) > 0 {
		k, form := in.number(), in.number()
		if form == 0 {
			r = Reply{Rejected: new(raftpb.Rejected)}
			if err := proto.Unmarshal(in.field(), r.Rejected); err != nil {
				return err
			}
		} else {
			r = Reply{Index: node.Index(in.number()), Term: node.Term(in.number())}
			if r.Result = in.field(); form-1 > uint64(min(len(r.Result), math.MaxUint8)) {
				return errBurst
			}
			r.DetailBytes = uint8(form - 1)
		}
		if in.isInvalid || k >= uint64(count) {
			return errBurst
		}
		deliver(int(k), &r)
	}
	return nil
}

func appendNumbers(data []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		data = binary.AppendUvarint(data, n)
	}
	return data
}

func appendField(data, field []byte) []byte {
	return append(binary.AppendUvarint(data, uint64(len(field))), field...)
}

// A fieldReader reverses appendNumbers and appendField. After an error, it returns zero values.
type fieldReader struct {
	data      []byte
	isInvalid bool
}

func (r *fieldReader) number() uint64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 {
		r.data, r.isInvalid = nil, true
		return 0
	}
	r.data = r.data[n:]
	return v
}

func (r *fieldReader) field() (field []byte) {
	n := r.number()
	if n > uint64(len(r.data)) {
		r.data, r.isInvalid = nil, true
		return nil
	}
	if n > 0 {
		field, r.data = r.data[:n:n], r.data[n:]
	}
	return field
}
