package raft

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/actor/internal/request"
)

// An actor may reuse its buffer, and the message, as soon as it has sent them.
func TestARequestIsReadWhenItIsSent(t *testing.T) {
	f, leader := newGroup(t)
	for _, id := range []ID{leader, f.others(leader)[0]} {
		before := len(f.machines[leader].all())
		asked, sent := f.sendsFromOneBuffer(id, &Propose{}, &Query{})
		f.pass(3)
		var applied []string
		for _, c := range f.machines[leader].all()[before:] {
			applied = append(applied, string(c.Data))
		}
		if !slices.Equal(applied, sent) || !slices.Equal(*asked, sent) {
			t.Errorf("member %d: applied %q and asked %q, want %q", id, applied, *asked, sent)
		}
	}
}

// The same for requests that have no buffer: a reused one must not remove another member.
func TestAChangeOfMembersIsReadWhenItIsSent(t *testing.T) {
	f, leader := newGroup(t)
	f.spawnJoiner(4, &journal{})
	add := &ChangeMembers{Change: ChangeMembers_ADD, Id: 4, Address: "host-4"}
	in := f.ask(leader, add)
	add.Id = 5
	f.pass(3)
	only[*MembersChanged](f, in)
	if members := f.status(leader).Members; members[len(members)-1].Id != 4 {
		t.Errorf("got the members %v, want 4 added", members)
	}
}

func TestARequestBeforeTheFirstTurnIsReadWhenItIsSent(t *testing.T) {
	f := newFixture(t, 1)
	f.machines[1] = &journal{}
	pid, err := Spawn(f.system.Root, f.config(1), func() Machine { return f.machines[1] })
	if err != nil {
		t.Fatal(err)
	}
	f.pids[1] = pid
	asked, sent := f.sendsFromOneBuffer(1, &Propose{}, &Query{Consistency: Consistency_LOCAL})
	f.settle()
	if !slices.Equal(*asked, sent) {
		t.Errorf("asked %q, want %q", *asked, sent)
	}
}

// sendsFromOneBuffer sends two messages repeatedly, each time with other contents in the same
// buffer. It returns the queries that the machine received, and the contents that were sent.
func (f *fixture) sendsFromOneBuffer(id ID, propose *Propose, query *Query) (asked *[]string, sent []string) {
	asked = new([]string)
	f.machines[id].onQuery = func(payload []byte) error { *asked = append(*asked, string(payload)); return nil }
	buffer := make([]byte, 2)
	propose.Command, query.Payload = buffer, buffer
	for i := range 20 {
		sent = append(sent, fmt.Sprintf("%02d", i))
		copy(buffer, sent[i])
		f.ask(id, propose)
		f.ask(id, query)
	}
	copy(buffer, "no")
	propose.Command, query.Payload = nil, nil
	return asked, sent
}

func TestACopyHasAllFields(t *testing.T) {
	for _, message := range []proto.Message{&Propose{}, &Query{}} {
		m := message.ProtoReflect()
		fields := m.Descriptor().Fields()
		for i := range fields.Len() {
			value := map[protoreflect.Kind]any{
				protoreflect.BytesKind: []byte("x"), protoreflect.Int64Kind: int64(1), protoreflect.Uint64Kind: uint64(1),
				protoreflect.Fixed64Kind: uint64(1), protoreflect.Uint32Kind: uint32(1),
				protoreflect.BoolKind: true, protoreflect.EnumKind: protoreflect.EnumNumber(1),
			}[fields.Get(i).Kind()]
			m.Set(fields.Get(i), protoreflect.ValueOf(value))
		}
		sender := actor.NewPID("", "sender")
		envelope := &actor.MessageEnvelope{Header: map[string]string{"a": "b"}, Message: message, Sender: sender}
		for _, posted := range []any{message, envelope} {
			header, got, from := actor.UnwrapEnvelope(request.Copy(posted))
			if got == any(message) || !proto.Equal(got.(proto.Message), message) {
				t.Errorf("got %v, want a copy of %v", got, message)
			}
			if posted == any(envelope) && (from != sender || header.Get("a") != "b") {
				t.Errorf("from %v with header %v, want those that were posted", from, header)
			}
		}
	}
}
