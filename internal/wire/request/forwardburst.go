package request

import (
	"bytes"
	"sync"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/bundle"
	"example.com/raftactor/raftpb"
)

// A follower forwards a [Burst] as one request, if its leader and both transports can handle that
// (hooks.BurstLink). The leader answers in parts, so that no result waits for a later command. Each
// part contains the replies that have gathered since the previous one.

// repliesBytesMax limits a part with several replies. A larger reply travels alone, so the limits
// of the transport apply to it as they do without bursts.
const repliesBytesMax = 32 << 10

// A forwardedBurst is a follower's burst at the leader, and its [BurstSender].
type forwardedBurst struct {
	request Request
	burst   Burst
	// reply sends a part of the answer.
	reply func(encoded []byte)

	mu sync.Mutex
	// Guarded by mu. unsent is the next part, or nil, and replyCount counts the replies in all
	// parts.
	unsent     []byte
	replyCount int
}

// Seal implements [BurstSender]. The follower has sealed the burst.
func (*forwardedBurst) Seal() {}

// Parts implements [BurstSender].
func (b *forwardedBurst) Parts() []*Request {
	parts := make([]*Request, len(b.burst.Commands))
	for k := range parts {
		parts[k] = &Request{Responder: forwardedPart{b, k}}
		b.fill(parts[k], k)
	}
	return parts
}

// fill sets the fields of a request to those of the command at position k.
func (b *forwardedBurst) fill(c *Request, k int) {
	command := &b.burst.Commands[k]
	c.Kind, c.Payload, c.Timeout = Propose, command.Payload, command.Timeout
	c.Version, c.HasVersion, c.NoForward = command.Version, true, true
	c.Order = b.request.Order.Plus(k)
}

// A forwardedPart is the [Responder] of a command that the leader has split from a forwardedBurst.
type forwardedPart struct {
	burst *forwardedBurst
	k     int
}

func (p forwardedPart) OnReply(_ *Request, r Reply) { p.burst.OnCommandReply(p.k, r) }

// OnCommandReply implements [BurstSender]. The last reply leaves at once. For an earlier one, it
// starts a goroutine, because the applier cannot know how long its next command will take.
func (b *forwardedBurst) OnCommandReply(k int, r Reply) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.unsent)+len(r.Result) > repliesBytesMax {
		b.send()
	}
	isFirst, left := b.unsent == nil, len(b.burst.Commands)-b.replyCount
	if isFirst {
		b.unsent = newReplies(left, len(r.Result))
	}
	b.unsent = appendReply(b.unsent, k, &r)
	if b.replyCount++; left == 1 {
		b.send()
	} else if isFirst {
		go b.flush()
	}
}

func (b *forwardedBurst) flush() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.send()
}

// send sends the gathered replies. The caller holds the mutex, so that the parts keep their order.
func (b *forwardedBurst) send() {
	if b.unsent != nil {
		b.reply(b.unsent)
		b.unsent = nil
	}
}

// ownBurst returns the burst that a follower in this process has forwarded, or nil.
func (f *Forward) ownBurst() *Burst {
	if f.followerRequest == nil {
		return nil
	}
	return f.followerRequest.Burst()
}

// Bundle implements [bundle.Carrier].
func (f *Forward) Bundle() *bundle.Bundle {
	switch {
	case f.burst != nil:
		return &f.burst.burst.Bundle
	case f.ownBurst() != nil: // the leader shares the follower's transport
		return &bundle.Bundle{Requests: len(f.ownBurst().Commands)}
	}
	return nil
}

// AuthorizeEach implements hooks.ForwardedBurst.
func (f *Forward) AuthorizeEach(authorize func(proto.Message) error) (isBurst bool) {
	b := f.burst
	if b == nil {
		return false
	}
	messages := make([]raftpb.Propose, len(b.burst.Commands))
	versions := make([]uint32, len(messages))
	var c Request
	for k := range messages {
		b.fill(&c, k)
		c.fillProposeWithoutVersion(&messages[k])
		versions[k], messages[k].Version = c.Version, &versions[k]
		if err := authorize(&messages[k]); err != nil {
			b.request.AnswerCommand(k, &Reply{Rejected: denied(err)})
		}
	}
	return true
}

// AwaitsAnswers implements hooks.ForwardedBurst.
func (f *Forward) AwaitsAnswers() bool {
	return f.ownBurst() != nil && !f.hasReply.Load() &&
		int(f.replyCount.Load()) < len(f.ownBurst().Commands)
}

// answerBurst passes a part of the leader's answer to the commands of the follower's burst. The
// leader has counted the replies in its metrics.
func (f *Forward) answerBurst(encoded []byte) error {
	return readReplies(encoded, len(f.ownBurst().Commands), func(k int, r *Reply) {
		f.replyCount.Add(1)
		if c := f.followerRequest; c.markAnswered(k) {
			r.Result = bytes.Clone(r.Result) // a result that is kept must not keep the whole part
			c.deliverCommand(k, r)
		}
	})
}

// rejectBurst passes a rejection of the whole Forward to the commands that have no reply.
func (f *Forward) rejectBurst(rejected *raftpb.Rejected) {
	c := f.followerRequest
	for k := range c.Burst().Commands {
		if c.markAnswered(k) {
			c.deliverCommand(k, &Reply{Rejected: rejected})
		}
	}
}
