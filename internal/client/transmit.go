package client

import (
	"bytes"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// transmit passes an attempt to a member: as it is in this actor system, and otherwise as a message
// of raftpb.
func (c *Client) transmit(to *routing.Route, attempt *request.Request) {
	switch {
	case to.Process == nil:
		attempt.Reject(c.system, reject.Undelivered(to.PID, nil))
	case to.IsLocal:
		to.Process.SendUserMessage(to.PID, attempt)
	case attempt.Batch() != nil: // the route has just changed to a remote member
		attempt.Reject(c.system, reject.Invalid("a batch cannot leave its actor system"))
	default:
		m, group, requests := attempt.ToMessage(), c.router.Group(), c.remoteRequests
		setGroupID(m, group)
		if p, ok := m.(*raftpb.Propose); ok && group != 0 && group == requests.writtenGroup.Load() {
			p.Command = bytes.TrimSuffix(p.Command, c.firstSuffix)
		}
		envelope := &actor.MessageEnvelope{
			Message: m, Sender: requests.add(remoteRequest{attempt, to.PID, group}),
		}
		if to.IsRemoting {
			c.sendByRemoting(to, attempt, envelope)
		} else {
			delivery.Deliver(c.system, to.Process, to.PID, envelope)
		}
	}
}

// sendByRemoting sends an attempt through Proto.Actor's remoting. It uses delivery.SendRequest,
// which keeps the requests in flight from exceeding the size limit of a remoting frame.
func (c *Client) sendByRemoting(
	to *routing.Route, attempt *request.Request, envelope *actor.MessageEnvelope,
) {
	system, requests, sender := c.system, c.remoteRequests, envelope.Sender
	delivery.SendRequest(system, to.PID, to.Process, &delivery.Tracked{
		Message: envelope, IsObsolete: &attempt.Answered,
		OnUnreachable: func() { attempt.Reject(system, reject.Undelivered(to.PID, to.PID)) },
		OnTooLarge: func(reason string, wasSent bool) {
			outcome := raftpb.Outcome_NOT_APPLIED
			if wasSent {
				outcome = raftpb.Outcome_UNKNOWN
			}
			requests.SendUserMessage(sender, reject.New(raftpb.Code_TOO_LARGE, outcome,
				"the request is too large: %s", reason))
		},
	})
}

// SetFirstSuffix sets a suffix of commands that only the first command of a group needs. The client
// strips it from the messages to a group that has already applied a command. Call it before the
// first command.
func (c *Client) SetFirstSuffix(suffix string) { c.firstSuffix = []byte(suffix) }

// setGroupID sets the group id in a request. It avoids reflection for the frequent types.
func setGroupID(message proto.Message, group uint64) {
	switch m := message.(type) {
	case *raftpb.Propose:
		m.GroupId = group
	case *raftpb.Query:
		m.GroupId = group
	default:
		fields := m.ProtoReflect()
		if field := fields.Descriptor().Fields().ByName("group_id"); group != 0 && field != nil {
			fields.Set(field, protoreflect.ValueOfUint64(group))
		}
	}
}
