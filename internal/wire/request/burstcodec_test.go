package request

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/raftpb"
)

func encodedBurst(order Order, commands ...string) []byte {
	b := new(Burst)
	for k, command := range commands {
		id := session.CommandID{Session: 9, Sequence: uint64(5 + k), Lowest: 2}
		b.Commands = append(b.Commands, BurstCommand{
			Payload: session.EncodeSessionCommand(id, []byte(command)),
			Timeout: time.Duration(1+k) * time.Millisecond, Version: uint32(k),
		})
	}
	return appendBurst(nil, &Request{Order: order, Responder: b})
}

// Members of different releases exchange these bytes.
func TestABurstAndItsRepliesHaveTheSpecifiedEncoding(t *testing.T) {
	got := encodedBurst(Order{9, 5, 4}, "a", "")
	want := []byte{9, 9, 5, 4, 2, 1, 0, 5, 1, 9, 5, 3, 'a', 2, 1, 4, 1, 9, 6, 4}
	if !bytes.Equal(got, want) {
		t.Errorf("got the burst %v, want %v", got, want)
	}
	replies := []Reply{
		{Index: 7, Term: 3, Result: []byte("rd"), DetailBytes: 1},
		{Rejected: &raftpb.Rejected{}},
		{Index: 8, Term: 3},
	}
	got = newReplies(1, 0)
	for k := range replies {
		got = appendReply(got, k, &replies[k])
	}
	if want = []byte{10, 0, 2, 7, 3, 2, 'r', 'd', 1, 0, 0, 2, 1, 8, 3, 0}; !bytes.Equal(got, want) {
		t.Errorf("got the replies %v, want %v", got, want)
	}
	count := 0
	err := readReplies(got, len(replies), func(k int, r *Reply) {
		count++
		if want := replies[k]; !proto.Equal(r.Rejected, want.Rejected) ||
			r.Rejected == nil && !reflect.DeepEqual(*r, want) {
			t.Errorf("reply %d: got %+v, want %+v", k, r, want)
		}
	})
	if err != nil || count != len(replies) {
		t.Errorf("got %d replies and %v, want %d", count, err, len(replies))
	}
}

// A burst must be no way around the checks of single commands.
func FuzzDecodeBurst(f *testing.F) {
	f.Add(encodedBurst(Order{9, 5, 4}, "a", "")[1:])
	f.Add(encodedBurst(Order{9, 5, 5}, "a")[1:])
	f.Add(encodedBurst(Order{}, string(make([]byte, BurstCommandBytesMax+1)))[1:])
	f.Add([]byte{0, 2, 7, 3, 2, 'r', 'd', 1, 0, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		data = append([]byte{kindBurst}, data...)
		_ = readReplies(data, 2, func(k int, r *Reply) {
			if k >= 2 || len(r.PlainResult())+len(r.Detail()) != len(r.Result) {
				t.Errorf("got %+v for command %d of 2", r, k)
			}
		})
		b, err := decodeBurst(data, nil)
		if err != nil {
			return
		}
		for _, part := range b.Parts() {
			single, rejected := Decode(nil, part.ToMessage(), nil)
			if rejected != nil || single.Order != part.Order || single.Timeout != part.Timeout ||
				len(part.Payload) > BurstCommandBytesMax+session.OverheadMax {
				t.Errorf("got the part %+v, whose message is %+v, %v", part, single, rejected)
			}
		}
	})
}
