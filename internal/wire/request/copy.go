package request

import (
	"bytes"
	"maps"
	"reflect"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/raftpb"
)

// Copy returns a deep copy of a protobuf request, because an actor may reuse the message or its
// buffer after sending it. It returns any other message unchanged. The envelope and the copy are
// one allocation.
func Copy(system *actor.ActorSystem, posted any) any {
	message := actor.UnwrapEnvelopeMessage(posted)
	if _, isOfClient := message.(*Request); isOfClient || IsNil(message) {
		return posted
	}
	if isRemoteClient(system, actor.UnwrapEnvelopeSender(posted)) {
		return posted // a transport has just decoded the message
	}
	switch m := message.(type) {
	case *raftpb.Propose:
		own := &struct {
			envelope actor.MessageEnvelope
			request  raftpb.Propose
		}{}
		r := &own.request
		r.Command, r.TimeoutMs, r.Tag, r.Direct = bytes.Clone(m.Command), m.TimeoutMs, m.Tag,
			m.Direct
		r.Session, r.Sequence, r.LowestUnanswered = m.Session, m.Sequence, m.LowestUnanswered
		r.Stream, r.Number, r.After = m.Stream, m.Number, m.After
		if r.GroupId = m.GroupId; m.Version != nil {
			r.Version = new(*m.Version)
		}
		return envelop(&own.envelope, posted, r)
	case *raftpb.Query:
		own := &struct {
			envelope actor.MessageEnvelope
			request  raftpb.Query
		}{}
		r := &own.request
		r.Payload, r.TimeoutMs, r.Tag = bytes.Clone(m.Payload), m.TimeoutMs, m.Tag
		r.Consistency, r.MinIndex, r.GroupId = m.Consistency, m.MinIndex, m.GroupId
		return envelop(&own.envelope, posted, r)
	case *raftpb.ChangeMembers, *raftpb.OpenSession, *raftpb.AwaitReady, *raftpb.TransferLeadership,
		*raftpb.TakeSnapshot, *raftpb.CheckStop:
		return envelop(new(actor.MessageEnvelope), posted, proto.Clone(m.(proto.Message)))
	}
	return posted
}

// envelop returns the copy of a request in an envelope like the original one. It copies the
// headers, because the reply reuses them, and middleware may then change them.
func envelop(e *actor.MessageEnvelope, posted, message any) *actor.MessageEnvelope {
	if original, ok := posted.(*actor.MessageEnvelope); ok {
		e.Header, e.Sender = maps.Clone(original.Header), original.Sender
	}
	e.Message = message
	return e
}

// IsNil reports whether a request is a nil pointer. Only a program in the same process can send
// one.
func IsNil(message any) bool {
	v := reflect.ValueOf(message)
	return v.Kind() == reflect.Pointer && v.IsNil()
}
