package delivery

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
)

// Unbounded is an [actor.MailboxProducer] like [actor.Unbounded], for an actor whose name others
// may know before it is spawned. Proto.Actor registers the name before it has prepared the mailbox.
// At a message in between, its own mailbox panics in the sender, and never runs again.
func Unbounded() actor.Mailbox { return &holdingMailbox{Mailbox: actor.Unbounded()()} }

// A holdingMailbox holds back all messages but Started until its start.
type holdingMailbox struct {
	actor.Mailbox
	isOpen atomic.Bool // set under mu

	mu   sync.Mutex
	held []heldMessage // guarded by mu
}

type heldMessage struct {
	message  any
	isSystem bool
}

func (m *holdingMailbox) PostUserMessage(message any) {
	if m.isOpen.Load() || !m.hold(heldMessage{message: message}) {
		m.Mailbox.PostUserMessage(message)
	}
}

func (m *holdingMailbox) PostSystemMessage(message any) {
	_, isStarted := message.(*actor.Started)
	if isStarted || m.isOpen.Load() || !m.hold(heldMessage{message, true}) {
		m.Mailbox.PostSystemMessage(message)
	}
}

// hold keeps a message, unless the mailbox has opened meanwhile.
func (m *holdingMailbox) hold(h heldMessage) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isOpen.Load() {
		return false
	}
	m.held = append(m.held, h)
	return true
}

// Start posts the held messages without the lock, because a dispatcher may run the actor at once.
func (m *holdingMailbox) Start() {
	m.Mailbox.Start()
	for held := m.takeOrOpen(); len(held) > 0; held = m.takeOrOpen() {
		for _, h := range held {
			if h.isSystem {
				m.Mailbox.PostSystemMessage(h.message)
			} else {
				m.Mailbox.PostUserMessage(h.message)
			}
		}
	}
}

// takeOrOpen returns the held messages. If there are none, it opens the mailbox.
func (m *holdingMailbox) takeOrOpen() (held []heldMessage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	held, m.held = m.held, nil
	m.isOpen.Store(len(held) == 0)
	return held
}
