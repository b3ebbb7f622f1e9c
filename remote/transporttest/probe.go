package transporttest

import (
	"errors"
	"testing"
	"time"

	"example.com/raftactor/node"
)

// A probe takes the place of a member, and records the transport's calls.
type probe struct {
	link        node.Link
	group       string
	id          node.ID
	address     string
	envelopes   chan *node.PeerEnvelope
	unreachable chan node.ID
}

func register(t *testing.T, at Endpoint, group string, id node.ID) *probe {
	t.Helper()
	p := &probe{
		group: group, id: id, address: at.Address,
		envelopes: make(chan *node.PeerEnvelope, 1<<12), unreachable: make(chan node.ID, 1),
	}
	var err error
	p.link, err = at.Transport.Register(group, id, p)
	must(t, "Register", err)
	t.Cleanup(p.link.Leave)
	return p
}

// connectPair returns members 1 and 2 of a group, which have heard from each other.
func connectPair(t *testing.T, group string, first, second Endpoint) (a, b *probe) {
	t.Helper()
	a, b = register(t, first, group, 1), register(t, second, group, 2)
	a.configureWith(b)
	b.configureWith(a)
	a.greet(t, b, b.address)
	b.greet(t, a, a.address)
	return a, b
}

func (p *probe) configureWith(other *probe) {
	p.link.Configure(node.NewConfiguration(
		node.Member{ID: p.id, Suffrage: node.Voter, Address: p.address},
		node.Member{ID: other.id, Suffrage: node.Voter, Address: other.address},
	))
}

// greet repeats a PreVote until one arrives, because a transport may drop messages while it
// connects.
func (p *probe) greet(t *testing.T, to *probe, address string) {
	t.Helper()
	for began := time.Now(); time.Since(began) < patience; {
		p.link.Send(to.id, address, p.addressed(to, node.PeerEnvelope{
			Messages: []node.Message{&node.PreVote{Header: p.header(to)}},
		}))
		select {
		case <-to.envelopes:
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
	t.Fatalf("no message to the address %q has reached member %d", address, to.id)
}

func (p *probe) header(to *probe) node.Header { return node.Header{From: p.id, To: to.id, Term: 1} }

func (p *probe) addressed(to *probe, e node.PeerEnvelope) *node.PeerEnvelope {
	e.Group, e.From, e.To = p.group, p.id, to.id
	return &e
}

func (p *probe) send(to *probe, e node.PeerEnvelope) {
	p.link.Send(to.id, to.address, p.addressed(to, e))
}

// next returns the next envelope that is not from greet.
func (p *probe) next(t *testing.T, want string) *node.PeerEnvelope {
	t.Helper()
	for {
		e := await(t, want, p.envelopes)
		if len(e.Messages) == 0 {
			return e
		}
		if _, isGreeting := e.Messages[0].(*node.PreVote); !isGreeting {
			return e
		}
	}
}

// Deliver implements [node.Receiver]. It ignores the name of the sender's system.
func (p *probe) Deliver(e *node.PeerEnvelope) {
	for _, m := range e.Messages {
		m.Head().FromSystem = ""
	}
	if e.Chunk != nil && e.Chunk.Snapshot != nil {
		e.Chunk.Snapshot.FromSystem = ""
	}
	offer(p.envelopes, e)
}

func (p *probe) Unreachable(id node.ID) { offer(p.unreachable, id) }
func (*probe) TooLarge(node.Message)    {}

func (*probe) NewForward([]byte, func([]byte)) (node.ForwardedRequest, error) {
	return nil, errors.New("transporttest: this member takes no requests")
}

// A request is a [node.ForwardedRequest] that reports the name of the method that ends it.
type request chan string

func (request) AppendRequest(b []byte) ([]byte, error) { return append(b, "request"...), nil }
func (request) Bytes() int                             { return len("request") }
func (r request) Drop()                                { offer(r, "Drop") }
func (r request) TooLarge()                            { offer(r, "TooLarge") }

func (r request) Answer([]byte) error {
	offer(r, "Answer")
	return nil
}

// offer sends a value, unless the channel is full.
func offer[T any](to chan<- T, v T) {
	select {
	case to <- v:
	default:
	}
}
