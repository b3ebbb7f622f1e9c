package link

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/node"
)

// An answer is the reply to a forwarded request, or such a request. The follower numbers them.
type answer struct {
	number uint64
	// data is empty if no member has received the request, and none will.
	data []byte
}

func (c *coder) answer(a *answer) {
	uvarint(c, &a.number)
	c.bytes(&a.data)
}

// A forwardKey identifies a forwarded request. Only the system that received it may reply.
type forwardKey struct {
	system string
	number uint64
}

// forwardsAge is the time after which forwarded requests are older, or removed.
const forwardsAge = 24 * time.Hour

// encodeForwards encodes forwarded requests, and gives them numbers for their replies.
func (p *peer) encodeForwards(system string, forwards []node.ForwardedRequest) (encoded []answer) {
	for _, f := range forwards {
		data, err := f.AppendRequest(nil)
		if err != nil {
			f.Drop()
			continue
		}
		p.mu.Lock()
		if now := time.Now(); now.Sub(p.rotated) > forwardsAge {
			p.forwards, p.olderForwards, p.rotated = nil, p.forwards, now
		}
		if p.forwards == nil {
			p.forwards = map[forwardKey]node.ForwardedRequest{}
		}
		p.lastForward++
		p.forwards[forwardKey{system, p.lastForward}] = f
		encoded = append(encoded, answer{p.lastForward, data})
		p.mu.Unlock()
	}
	return encoded
}

// answer passes on the reply to a forwarded request.
func (p *peer) answer(system string, a *answer) {
	key := forwardKey{system, a.number}
	p.mu.Lock()
	f := cmp.Or(p.forwards[key], p.olderForwards[key])
	delete(p.forwards, key)
	delete(p.olderForwards, key)
	p.mu.Unlock()
	switch {
	case f == nil:
		p.t.metrics.drop(dropUnexpected, 1)
	case len(a.data) == 0:
		f.Drop()
	default:
		if err := f.Answer(slices.Clone(a.data)); err != nil {
			p.t.Warn("invalid reply to a forwarded request", p.address, err)
		}
	}
}

// A checkedForward is a forwarded request that Config.Authorize can see. No other is delivered.
type checkedForward interface {
	Request() proto.Message
	Deny(reason error)
}

// acceptForward decodes and authorizes a forwarded request, or answers it and returns nil.
func (c *conn) acceptForward(m *member, encoded answer) (f node.ForwardedRequest) {
	var err error
	reply := c.replyTo(m.group, encoded.number)
	m.call(func(inbox node.Receiver) { f, err = inbox.NewForward(encoded.data, reply) })
	if err != nil {
		c.t.Warn("invalid forwarded request", c.remote.address, err)
	}
	checked, ok := f.(checkedForward)
	if !ok {
		reply(nil)
		return nil
	}
	if err := c.t.cfg.Authorize(c.identity, Request{m.group, m.id, checked.Request()}); err != nil {
		c.t.metrics.drop(dropNotAuthorized, 1)
		checked.Deny(err)
		return nil
	}
	return f
}

// declineForwards reports that no member has received the requests.
func (c *conn) declineForwards(forwards []answer) {
	for _, f := range forwards {
		c.replyTo("", f.number)(nil)
	}
}

// replyTo returns a function that sends the reply to a forwarded request.
func (c *conn) replyTo(group string, number uint64) func([]byte) {
	return func(data []byte) {
		i := item{answer: &answer{number, data}, answeredGroup: group, bytes: itemBytes + len(data)}
		if !c.peer.outbound[controlConn].send(i, true) {
			c.t.metrics.drop(dropUnreachable, 1)
		}
	}
}

func dropForwards(e *node.PeerEnvelope) {
	for _, f := range e.Forwards {
		f.Drop()
	}
}
