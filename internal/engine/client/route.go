package client

import (
	"bytes"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/raftpb"
)

// A destination is a member that gets requests.
type destination struct {
	client  *Client
	pid     *actor.PID
	process actor.Process // nil if there is no such actor
	isLocal bool          // in the client's actor system
	// isRemoting is true if the member is reached through Proto.Actor's remoting.
	isRemoting bool
	// isDetour is true if the client has left this member only because another is closer, and not
	// because of a fault. Owned by the worker.
	isDetour bool
}

func (c *Client) resolve(member *actor.PID) *destination {
	d := &destination{client: c, pid: member, isLocal: async.IsLocal(c.system, member)}
	if process, exists := c.system.ProcessRegistry.Get(member); exists {
		d.process, d.isRemoting = process, async.IsRemoting(process)
	}
	return d
}

// name describes the member in an error. A client that knows only an address sends to the ID 0,
// which no member has.
func (d *destination) name() string {
	if d.isLocal {
		return d.pid.Id
	}
	return "the member at " + d.pid.Address
}

func (d *destination) send(attempt *request.Request) {
	switch {
	case d.process == nil:
		attempt.Reject(d.client.system, reject.Undelivered(d.pid, nil))
	case d.isLocal:
		d.process.SendUserMessage(d.pid, attempt)
	case attempt.Batch() != nil: // the route has just changed to a remote member
		attempt.Reject(d.client.system, reject.Invalid("a batch cannot leave its actor system"))
	default:
		m, group, requests := attempt.ToMessage(), d.client.groupID.Load(), d.client.remoteRequests
		setGroupID(m, group)
		if p, ok := m.(*raftpb.Propose); ok && group != 0 && group == requests.writtenGroup.Load() {
			p.Command = bytes.TrimSuffix(p.Command, d.client.firstSuffix)
		}
		envelope := &actor.MessageEnvelope{
			Message: m, Sender: requests.add(remoteRequest{attempt, d.pid, group}),
		}
		if d.isRemoting {
			d.sendByRemoting(attempt, envelope)
		} else {
			d.process.SendUserMessage(d.pid, envelope)
		}
	}
}

// sendByRemoting sends an attempt through Proto.Actor's remoting. It uses async.SendRequest, which
// keeps the requests in flight from exceeding the size limit of a remoting frame.
func (d *destination) sendByRemoting(attempt *request.Request, envelope *actor.MessageEnvelope) {
	system, requests, sender := d.client.system, d.client.remoteRequests, envelope.Sender
	async.SendRequest(system, d.pid, d.process, &async.Tracked{
		Message: envelope, IsObsolete: &attempt.Answered,
		OnUnreachable: func() { attempt.Reject(system, reject.Undelivered(d.pid, d.pid)) },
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
