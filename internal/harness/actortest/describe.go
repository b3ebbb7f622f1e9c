package actortest

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Describe returns the text of a message for a trace. It is equal for equal messages of two runs.
func Describe(message any) string {
	switch m := actor.UnwrapEnvelopeMessage(message).(type) {
	case *mailbox.Batch:
		var all []string
		for _, lane := range [][]any{m.Control, m.Peer, m.Requests} {
			for _, element := range lane {
				all = append(all, Describe(element))
			}
		}
		return strings.Join(all, "; ")
	case *node.PeerEnvelope:
		var all []string
		for _, message := range m.Messages {
			all = append(all, Describe(message))
		}
		if m.Chunk != nil {
			c := *m.Chunk
			all = append(all, fmt.Sprintf("chunk %d of transfer %d at %d of %d", len(c.Data),
				c.Transfer, c.Offset, c.Size))
		}
		if m.Ack != nil {
			all = append(all, fmt.Sprintf("ack %+v", *m.Ack))
		}
		return fmt.Sprintf("%d->%d %s", m.From, m.To, strings.Join(all, ", "))
	case *node.InstallSnapshot:
		return fmt.Sprintf("%T%+v %d/%d", m, m.Header, m.Meta.Index, m.Meta.Term)
	case node.Message:
		return fmt.Sprintf("%T%+v", m, reflect.ValueOf(m).Elem())
	case fmt.GoStringer: // the raft actor's own messages
		return m.GoString()
	case *raftpb.Propose, *raftpb.Query, *raftpb.ChangeMembers, *event.LeaderChanged,
		*event.MembershipChanged:
		return fmt.Sprintf("%T%v", m, m)
	default:
		return fmt.Sprintf("%T", m)
	}
}
