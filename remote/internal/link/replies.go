package link

import (
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/raftpb"
)

var errFull = errors.New("the client does not read its replies")

func (r *caller) reply(m *actorMessage) { r.put(m.item()) }

func (r *caller) put(i item) {
	if !r.conn.queue.put(i, true) {
		r.conn.close(errFull)
	}
	if stream.IsReader(i.message.to) {
		r.onReaderReply(i.message.to)
	}
}

// SendUserMessage implements [actor.Process]. A client that does not read its replies loses the
// connection.
func (r *caller) SendUserMessage(pid *actor.PID, posted any) {
	message, ok := actor.UnwrapEnvelopeMessage(posted).(proto.Message)
	if !ok {
		message = lostReply(nil, raftpb.Code_INVALID, "the reply is a %T, want a protobuf message",
			actor.UnwrapEnvelopeMessage(posted))
	}
	if _, isDead := message.(*actor.DeadLetterResponse); isDead {
		r.reply(&actorMessage{kind: undeliveredMessage, to: pid.Id, requestID: pid.RequestId})
		return
	}
	size := proto.Size(message)
	if size > r.conn.itemBytesMax() {
		message = r.conn.replyTooLarge(message, size)
		size = proto.Size(message)
	}
	i := (&actorMessage{
		to: pid.Id, requestID: pid.RequestId, headers: encodeHeaders(delivery.HeadersOf(posted)),
	}).item()
	i.reply, i.bytes = message, i.bytes+size
	r.put(i)
}

// limitReplies bounds the memory of the replies that wait for all clients together. While their
// total exceeds QueueBytesMax, it closes the connection of the client with the largest queue.
func (t *Transport) limitReplies(conns []*conn) {
	clients := slices.DeleteFunc(conns, func(c *conn) bool { return c.caller == nil })
	sum, sizes := 0, map[*conn]int{}
	for _, c := range clients {
		sizes[c] = c.queue.size()
		sum += sizes[c]
	}
	if sum <= t.cfg.QueueBytesMax {
		return
	}
	slices.SortFunc(clients, func(a, b *conn) int { return sizes[b] - sizes[a] })
	for _, c := range clients {
		if sum > t.cfg.QueueBytesMax {
			c.close(errFull)
			sum -= sizes[c]
		}
	}
}

var _ delivery.BoundedProcess = (*caller)(nil)

// roomTimeout limits the time for which a subscription waits for its client.
const roomTimeout = time.Minute

// SendWhenRoom implements [delivery.BoundedProcess]. Subscriptions may queue at most one frame's
// worth of data, so that they leave room for replies, and for other clients. A subscription with
// little to send does not wait for subscriptions that flood the connection.
func (r *caller) SendWhenRoom(pid *actor.PID, message any) {
	m, _ := actor.UnwrapEnvelopeMessage(message).(proto.Message)
	if r.conn.queue.isShort(flowKey{name: pid.Id}, proto.Size(m)) {
		r.SendUserMessage(pid, message)
		return
	}
	r.streaming.Lock()
	defer r.streaming.Unlock()
	for q := r.conn.queue; q.size() > min(frameBytes, q.bytesMax/4); {
		select {
		case <-q.taken:
		case <-time.After(roomTimeout):
			r.conn.close(errFull)
		case <-r.conn.done:
			return
		}
	}
	r.SendUserMessage(pid, message)
}
