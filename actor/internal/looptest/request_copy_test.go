package looptest_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// An actor may reuse its buffer, and the message, as soon as it has sent them.
func TestARequestIsReadWhenItIsSent(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	for _, id := range []node.ID{leader, f.Others(leader)[0]} {
		before := len(f.Machines[leader].All())
		asked, sent := sendsFromOneBuffer(f, id, &raftpb.Propose{}, &raftpb.Query{})
		f.Pass(3)
		var applied []string
		for _, c := range f.Machines[leader].All()[before:] {
			applied = append(applied, string(c.Data))
		}
		if !slices.Equal(applied, sent) || !slices.Equal(*asked, sent) {
			t.Errorf("member %d: applied %q and asked %q, want %q", id, applied, *asked, sent)
		}
	}
}

// The same for requests that have no buffer: a reused one must not remove another member.
func TestAChangeOfMembersIsReadWhenItIsSent(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.SpawnJoiner(4, &actortest.Journal{})
	add := &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: 4, Address: "host-4"}
	in := f.Ask(leader, add)
	add.Id = 5
	f.Pass(3)
	actortest.Only[*raftpb.MembersChanged](f, in)
	if members := f.Status(leader).Members; members[len(members)-1].Id != 4 {
		t.Errorf("got the members %v, want 4 added", members)
	}
}

func TestARequestBeforeTheFirstTurnIsReadWhenItIsSent(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	f.Machines[1] = &actortest.Journal{}
	pid, err := spawn.RaftActor(f.System.Root, f.Config(1), func() machine.Machine { return f.Machines[1] })
	if err != nil {
		t.Fatal(err)
	}
	f.PIDs[1] = pid
	asked, sent := sendsFromOneBuffer(f, 1, &raftpb.Propose{},
		&raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	f.Settle()
	if !slices.Equal(*asked, sent) {
		t.Errorf("asked %q, want %q", *asked, sent)
	}
}

// sendsFromOneBuffer sends two messages repeatedly, each time with other contents in the same
// buffer. It returns the queries that the machine received, and the contents that were sent.
func sendsFromOneBuffer(
	f *actortest.Fixture, id node.ID, propose *raftpb.Propose, query *raftpb.Query,
) (asked *[]string, sent []string) {
	asked = new([]string)
	f.Machines[id].OnQuery = func(payload []byte) error {
		*asked = append(*asked, string(payload))
		return nil
	}
	buffer := make([]byte, 2)
	propose.Command, query.Payload = buffer, buffer
	for i := range 20 {
		sent = append(sent, fmt.Sprintf("%02d", i))
		copy(buffer, sent[i])
		f.Ask(id, propose)
		f.Ask(id, query)
	}
	copy(buffer, "no")
	propose.Command, query.Payload = nil, nil
	return asked, sent
}

func TestACopyHasAllFields(t *testing.T) {
	for _, message := range []proto.Message{&raftpb.Propose{}, &raftpb.Query{}} {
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
			header, got, from := actor.UnwrapEnvelope(request.Copy(nil, posted))
			if got == any(message) || !proto.Equal(got.(proto.Message), message) {
				t.Errorf("got %v, want a copy of %v", got, message)
			}
			if posted == any(envelope) && (from != sender || header.Get("a") != "b") {
				t.Errorf("from %v with header %v, want those that were posted", from, header)
			}
		}
	}
}
