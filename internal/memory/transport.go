package memory

import (
	"fmt"
	"sync"

	"example.com/raftactor/node"
)

// A Transport connects the members within one process, in any of its actor systems.
type Transport struct {
	mu      sync.RWMutex
	members map[memberKey]*link // guarded by mu
}

// NewTransport returns a transport without members.
func NewTransport() *Transport { return &Transport{members: map[memberKey]*link{}} }

// Register implements [node.Transport].
func (t *Transport) Register(group string, id node.ID, receiver node.Receiver) (node.Link, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	key := memberKey{group, id}
	if t.members[key] != nil {
		return nil, fmt.Errorf("raft: memory transport: member %d of group %q is registered "+
			"already; stop its actor first", id, group)
	}
	l := &link{transport: t, key: key, receiver: receiver}
	t.members[key] = l
	return l, nil
}

// Len returns the number of registered members.
func (t *Transport) Len() int {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return len(t.members)
}

type link struct {
	transport *Transport
	key       memberKey
	receiver  node.Receiver
}

// Send implements [node.Link]. It holds the lock during the delivery, so that no message arrives
// after Leave.
func (l *link) Send(to node.ID, _ string, envelope *node.PeerEnvelope) {
	l.transport.mu.RLock()
	defer l.transport.mu.RUnlock()
	if peer := l.transport.members[memberKey{l.key.group, to}]; peer != nil {
		peer.receiver.Deliver(envelope)
		return
	}
	for _, f := range envelope.Forwards {
		f.Drop()
	}
	if l.transport.members[l.key] == l {
		l.receiver.Unreachable(to)
	}
}

// Configure implements [node.Link]. The transport needs no addresses.
func (l *link) Configure(node.Configuration) {}

// Leave implements [node.Link].
func (l *link) Leave() {
	l.transport.mu.Lock()
	defer l.transport.mu.Unlock()
	if l.transport.members[l.key] != l {
		return
	}
	delete(l.transport.members, l.key)
	for key, other := range l.transport.members {
		if key.group == l.key.group {
			other.receiver.Deliver(&node.PeerEnvelope{
				Group: key.group, From: l.key.id, To: key.id,
				Stopped: true,
			})
		}
	}
}
