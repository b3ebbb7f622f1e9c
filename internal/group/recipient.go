package group

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/raftpb"
)

// A recipient is an actor that gets requests directly. A client would retry them, and fail over to
// other members.
type recipient struct {
	system *actor.ActorSystem
	pid    *actor.PID
	// absent is the error if there is no such actor.
	absent error
	// repeatAfter is the pause after which a request is sent again. Zero means never.
	repeatAfter time.Duration
}

// leaderAt returns the raft actor of a leader.
func leaderAt(system *actor.ActorSystem, pid *actor.PID) recipient {
	return recipient{system: system, pid: pid, absent: errNoLeader}
}

// repeating returns a recipient for an idempotent request whose caller may wait for minutes. It
// gets the request every few seconds, because a broken connection loses it without notice.
func (r recipient) repeating() recipient {
	r.repeatAfter = 5 * time.Second
	return r
}

// ask sends a request, and returns the first reply.
func (r recipient) ask[Reply proto.Message](
	ctx context.Context, request proto.Message,
) (none Reply, err error) {
	sender, replies, remove := delivery.NewInbox(r.system, "agent", 1)
	defer remove()
	repeat := time.Tick(r.repeatAfter)
	for delivery.Post(r.system, r.pid, &actor.MessageEnvelope{Message: request, Sender: sender}) {
		select {
		case <-ctx.Done():
			return none, fmt.Errorf("no reply: %w: %w", raft.ErrUnknown, ctx.Err())
		case message := <-replies:
			return r.replyIn[Reply](message)
		case <-repeat:
		}
	}
	return none, r.absent
}

// replyIn returns a message if it is a Reply, and otherwise the error that it stands for.
func (r recipient) replyIn[Reply proto.Message](message any) (none Reply, err error) {
	switch reply := message.(type) {
	case Reply:
		return reply, nil
	case *raftpb.Rejected:
		if reply.Code == raftpb.Code_STOPPED {
			return none, r.absent
		}
		return none, reply.Err()
	case *actor.DeadLetterResponse:
		return none, r.absent
	}
	return none, fmt.Errorf("the reply is a %T, want a %T", message, none)
}
