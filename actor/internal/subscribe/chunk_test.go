package subscribe

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Subscribers do not receive suppressed commands, and the links skip them.
func TestChunksLeaveOutWhatIsNotPublished(t *testing.T) {
	entries := []node.Entry{
		{Index: 5, Term: 2, Kind: node.EntryCommand, Data: session.EncodeCommand([]byte("a"))},
		{Index: 6, Term: 2, Kind: node.EntryCommand, Data: session.EncodeCommand([]byte("twice"))},
		{Index: 7, Term: 3, Kind: node.EntryEmpty},
		{Index: 8, Term: 3, Kind: node.EntryCommand, Data: session.EncodeOpenSession(7, 1, 1)},
		{
			Index: 9, Term: 3, Kind: node.EntryCommand,
			Data: session.EncodeSessionCommand(session.CommandID{
				Session: 8, Sequence: 1, Lowest: 1,
			}, []byte("b")),
		},
		{
			Index: 10, Term: 3, Kind: node.EntryCommand,
			Data: session.EncodeSessionCommand(session.CommandID{
				Session: 8, Sequence: 1, Lowest: 1,
			}, []byte("b again")),
		},
	}
	var c chunk
	if err := c.fill(&LogChunk{
		Entries:    entries,
		Suppressed: []node.Index{2, 6, 10, 11},
	}); err != nil {
		t.Fatal(err)
	}
	system := actor.NewActorSystem()
	defer system.Shutdown()
	var got []any
	pid, remove := delivery.Callback(func(m any, _ *actor.PID) { got = append(got, m) }).
		Register(system, "subscriber")
	defer remove()
	in, _ := system.ProcessRegistry.Get(pid)
	sub := &subscription{system: system, subscriber: pid, isLocal: true, next: 5, previous: 3}
	sub.groupID = func() uint64 { return 7 }
	sub.grant(10, 1<<20)
	if n := sub.publish(in, &c, 10); n != 2 || sub.next != 11 {
		t.Errorf("%d were given, up to %d, want 2 up to 11", n, sub.next)
	}
	want := []proto.Message{
		&raftpb.SubscriptionStarted{PreviousIndex: 3, GroupId: new(uint64(7))},
		&raftpb.Applied{Index: 5, Term: 2, PreviousIndex: 3, Number: 1, Command: []byte("a")},
		&raftpb.Applied{Index: 9, Term: 3, PreviousIndex: 5, Number: 2, Command: []byte("b")},
	}
	isEqual := func(a any, b proto.Message) bool { return proto.Equal(a.(proto.Message), b) }
	if !slices.EqualFunc(got, want, isEqual) {
		t.Errorf("got %v, want %v", got, want)
	}
	if err := c.fill(&LogChunk{Entries: []node.Entry{{
		Index: 1,
		Kind:  node.EntryCommand,
	}}}); err == nil {
		t.Error("an entry that is no frame was taken")
	}
}

// A command is copied once, even if each subscriber has another number for it.
func TestSubscribersShareOneCopy(t *testing.T) {
	var c chunk
	entry := node.Entry{Index: 9, Kind: node.EntryCommand, Data: []byte("\x00command")}
	if err := c.fill(&LogChunk{Entries: []node.Entry{entry}}); err != nil {
		t.Fatal(err)
	}
	a, b := c.messages(0, 1, 8, 0), c.messages(0, 1, 8, 5)
	if &a[0].Command[0] != &b[0].Command[0] {
		t.Error("each subscriber has a copy")
	}
}
