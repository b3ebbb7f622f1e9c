package actortest

import (
	"math"
	"slices"
	"sync"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// A network is a Transport under the test's control. Messages wait until the test delivers them,
// unless the network is immediate.
type network struct {
	immediate bool
	// Fault, if set, says what arrives in place of an envelope: nothing, itself, or several.
	Fault func(*node.PeerEnvelope) []*node.PeerEnvelope

	mu    sync.Mutex
	Links map[MemberKey]*testLink // guarded by mu
	cut   map[[2]node.ID]bool     // guarded by mu; from, to
	queue []*node.PeerEnvelope    // guarded by mu
}

func newNetwork() *network {
	return &network{Links: map[MemberKey]*testLink{}, cut: map[[2]node.ID]bool{}}
}

type testLink struct {
	network *network
	key     MemberKey
	Inbox   node.Receiver
	// configuration is what the member has told last. Guarded by network.mu.
	configuration node.Configuration
}

func (w *network) Register(group string, id node.ID, inbox node.Receiver) (node.Link, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	link := &testLink{network: w, key: MemberKey{group, id}, Inbox: inbox}
	w.Links[link.key] = link
	return link, nil
}

func (l *testLink) Configure(c node.Configuration) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	l.configuration = c
}

// Configured is what a member has told the transport last.
func (w *network) Configured(id node.ID) node.Configuration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.Links[MemberKey{"g", id}].configuration
}

func (l *testLink) Send(to node.ID, _ string, e *node.PeerEnvelope) {
	if l.network.immediate {
		l.network.Arrive(e)
		return
	}
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	l.network.queue = append(l.network.queue, e)
}

// These methods implement [hooks.Link], for which a member relays its replies.

func (*testLink) ChunkRoom(node.ID, string) int { return math.MaxInt }
func (*testLink) Disconnected() uint64          { return 0 }
func (*testLink) Listening() uint64             { return 0 }
func (*testLink) RecordFailure(error)           {}

// Leave lets the others know by an envelope that is lost, late and cut off like any other.
func (l *testLink) Leave() {
	l.network.mu.Lock()
	left := l.network.Links[l.key] == l
	var others []node.ID
	for key := range l.network.Links {
		if left && key.Group == l.key.Group && key.ID != l.key.ID {
			others = append(others, key.ID)
		}
	}
	if left {
		delete(l.network.Links, l.key)
	}
	l.network.mu.Unlock()
	slices.Sort(others)
	for _, id := range others {
		l.Send(id, "",
			&node.PeerEnvelope{Group: l.key.Group, From: l.key.ID, To: id, Stopped: true})
	}
}

// Arrive hands an envelope to its receiver, or what the faults make of it.
func (w *network) Arrive(e *node.PeerEnvelope) {
	envelopes := []*node.PeerEnvelope{e}
	if w.Fault != nil {
		envelopes = w.Fault(e)
	}
	for _, e := range envelopes {
		w.mu.Lock()
		link := w.Links[MemberKey{e.Group, e.To}]
		if w.cut[[2]node.ID{e.From, e.To}] {
			link = nil
		}
		w.mu.Unlock()
		if link != nil {
			link.Inbox.Deliver(e)
		}
	}
}

// Lose tells the sender that an envelope is likely to have been lost.
func (w *network) Lose(e *node.PeerEnvelope) {
	w.mu.Lock()
	link := w.Links[MemberKey{e.Group, e.From}]
	w.mu.Unlock()
	if link != nil {
		link.Inbox.Unreachable(e.To)
	}
}

// Deliver delivers the waiting messages in order, and reports whether there were any.
func (w *network) Deliver() bool {
	waiting := w.Take()
	for _, e := range waiting {
		w.Arrive(e)
	}
	return len(waiting) > 0
}

func (w *network) Take() []*node.PeerEnvelope {
	w.mu.Lock()
	defer w.mu.Unlock()
	waiting := w.queue
	w.queue = nil
	return waiting
}

// Isolate cuts a member off from all others, in both directions.
func (w *network) Isolate(id node.ID, others ...node.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, other := range others {
		w.cut[[2]node.ID{id, other}], w.cut[[2]node.ID{other, id}] = true, true
	}
}

func (w *network) Heal() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.cut)
}

// CutWay cuts one direction.
func (w *network) CutWay(from, to node.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut[[2]node.ID{from, to}] = true
}

// MemberKey identifies a member in its group.
type MemberKey struct {
	Group string
	ID    node.ID
}

// Addressed is a transport with an address of its own.
type Addressed struct {
	node.Transport
	At string
}

func (a Addressed) Address() string { return a.At }

// CarriesUpTo has the network carry commands of so many bytes at most, whether they are forwarded
// or replicated.
func (w *network) CarriesUpTo(bytes int) {
	w.Fault = func(e *node.PeerEnvelope) []*node.PeerEnvelope {
		e.Forwards = slices.DeleteFunc(e.Forwards, func(f node.ForwardedRequest) bool {
			isTooLarge := f.Bytes() > bytes+request.BytesMin+session.OverheadMax
			if isTooLarge {
				f.TooLarge()
			}
			return isTooLarge
		})
		e.Messages = slices.DeleteFunc(e.Messages, func(m node.Message) bool {
			entries, ok := m.(*node.AppendEntries)
			isTooLarge := ok && slices.ContainsFunc(entries.Entries, func(e node.Entry) bool {
				return len(e.Data) > bytes+session.OverheadMax
			})
			if isTooLarge {
				w.Links[MemberKey{e.Group, e.From}].Inbox.TooLarge(m)
			}
			return isTooLarge
		})
		return []*node.PeerEnvelope{e}
	}
}
