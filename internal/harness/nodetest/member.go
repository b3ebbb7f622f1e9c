package nodetest

import "example.com/raftactor/node"

// A Member is one member of a [Cluster]: its storage and, while it is up, a node, a state machine
// and its driver's pending work.
type Member struct {
	id      node.ID
	config  node.Config
	log     *Log
	founder bool

	// node is nil while the member is down.
	node   *node.Node
	failed error
	paused bool
	// missed is the number of ticks that the member has missed while it was paused.
	missed  int
	machine *State
	// jobs are the state machine's pending jobs, in order. They wait if it is slow.
	jobs []job
	slow bool
	// reported is the applied index that was last reported to the node.
	reported node.Index
	tasks    []*Task
	// newestTask is the number of the newest task.
	newestTask uint64
	syncs      []uint64
	held       []heldMessage
	transfers  []*transfer
}

// A heldMessage is sent when seq has been completed.
type heldMessage struct {
	seq     uint64
	message node.Message
}

func (m *Member) up(n *node.Node) {
	m.node, m.machine = n, &State{}
	m.failed, m.paused, m.missed = nil, false, 0
	m.slow, m.reported = false, 0
	m.forget()
}

func (m *Member) down() {
	m.node, m.machine, m.failed, m.paused = nil, nil, nil, false
	m.forget()
}

// forget drops the state that exists only in memory.
func (m *Member) forget() {
	m.jobs, m.tasks, m.syncs, m.held, m.transfers = nil, nil, nil, nil, nil
}

// ID returns the member's ID.
func (m *Member) ID() node.ID { return m.id }

// Node is the running node, or nil while the member is down.
func (m *Member) Node() *node.Node { return m.node }

// Up reports whether the member takes events: it is not down, failed or paused.
func (m *Member) Up() bool { return m.node != nil && m.failed == nil && !m.paused }

// Paused reports whether the member's process is paused.
func (m *Member) Paused() bool { return m.paused }

// Failed is the error that its node stopped with, or nil.
func (m *Member) Failed() error { return m.failed }

// Log is the member's storage.
func (m *Member) Log() *Log { return m.log }

// Machine returns the state of the member's state machine, or nil while the member is down. It must
// not be changed.
func (m *Member) Machine() *State { return m.machine }

// Jobs returns the number of pending jobs of the member's state machine: runs of entries to apply,
// and snapshots to take or restore.
func (m *Member) Jobs() int { return len(m.jobs) }

// Behind reports whether the member's state machine has pending jobs, or has progress that was not
// reported to the node.
func (m *Member) Behind() bool {
	return len(m.jobs) > 0 || (m.machine != nil && m.machine.Index > m.reported)
}

// Config changes the configuration for the member's future starts.
func (m *Member) Config(change func(*node.Config)) { change(&m.config) }

// Syncs are the numbers of the syncs under way, in ascending order.
func (m *Member) Syncs() []uint64 { return m.syncs }

// Tasks returns the pending work of the member's driver, in the order in which it was requested.
func (m *Member) Tasks() []*Task { return m.tasks }

// Held are the messages that wait for a sync, in the order in which they were sent.
func (m *Member) Held() []node.Message {
	messages := make([]node.Message, len(m.held))
	for i := range m.held {
		messages[i] = m.held[i].message
	}
	return messages
}
