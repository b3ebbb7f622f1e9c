package nodetest

import (
	"fmt"

	"example.com/raftactor/node"
)

// A Task is work that a node has requested from its driver, and that is not done yet.
type Task struct {
	// Kind is the kind of the task.
	Kind TaskKind
	// Number identifies a task of a member. Tasks are numbered in the order in which they were
	// requested.
	Number uint64
	// Read is the request of a [TaskRead].
	Read node.ReadEntries
	// Meta describes the snapshot that is taken, restored or sent.
	Meta node.SnapshotMeta
	// To is the receiver of the snapshot, and OK reports whether the snapshot has arrived.
	To node.ID
	OK bool

	entries []node.Entry // the log's entries at the time of the request
	state   *State
}

// TaskKind is a kind of [Task].
type TaskKind uint8

const (
	// TaskRead answers a [node.ReadEntries] with [node.EntriesRead].
	TaskRead TaskKind = iota
	// TaskTake answers a [node.TakeSnapshot] with [node.SnapshotSaved]. The state machine has
	// already captured its state.
	TaskTake
	// TaskRestore answers a [node.RestoreSnapshot] with [node.Restored].
	TaskRestore
	// TaskReport answers a [node.SendSnapshot], whose outcome is known, with [node.SnapshotSent].
	TaskReport
)

func (k TaskKind) String() string { return [...]string{"read", "take", "restore", "report"}[k] }

// transfer is a snapshot that a member is sending.
type transfer struct {
	to      node.ID
	message *node.InstallSnapshot
}

// carryOut performs a node's actions: immediately if that is possible, and otherwise as tasks.
func (c *Cluster) carryOut(m *Member, actions []node.Action) {
	afterSeq := uint64(0)
	for _, action := range actions {
		c.traceAction(m.id, action)
		switch a := action.(type) {
		case *node.Send:
			c.send(m, node.Clone(a.Message), afterSeq)
		case *node.Sync:
			afterSeq = a.Seq
			m.log.Sync(a.Seq)
			if n := len(m.syncs); a.Seq > m.log.synced && (n == 0 || m.syncs[n-1] < a.Seq) {
				m.syncs = append(m.syncs, a.Seq)
			}
		case *node.Apply:
			m.jobs = append(m.jobs, job{kind: applyJob, entries: a.Entries})
		case *node.ReadEntries:
			m.addTask(Task{Kind: TaskRead, Read: *a, entries: m.log.Read(a.Lo, a.Hi, a.BytesMax)})
		case *node.TakeSnapshot:
			m.jobs = append(m.jobs, job{kind: takeJob, meta: a.Meta})
		case *node.RestoreSnapshot:
			m.jobs = append(m.jobs, job{kind: restoreJob, meta: a.Meta})
		case *node.SendSnapshot:
			message, _ := node.Clone(a.Message).(*node.InstallSnapshot)
			m.transfers = append(m.transfers, &transfer{to: a.To, message: message})
			c.leave(m, message)
		case *node.AcceptSnapshot:
			message, _ := node.Clone(a.Message).(*node.InstallSnapshot)
			c.put(&Packet{
				From: message.From, To: m.id, Message: message,
				Payload: c.state(message.Meta.Handle),
			})
		}
	}
	if !m.slow {
		c.work(m, len(m.jobs))
	}
}

// send puts a message on the network, or holds it back until the sync that precedes it is complete.
func (c *Cluster) send(m *Member, message node.Message, afterSeq uint64) {
	if afterSeq > m.log.synced {
		m.held = append(m.held, heldMessage{afterSeq, message})
		return
	}
	c.leave(m, message)
}

func (c *Cluster) leave(m *Member, message node.Message) {
	c.check(c.checker.checkSent(m, message))
	c.put(&Packet{From: m.id, To: message.Head().To, Message: message})
}

func (m *Member) addTask(t Task) {
	m.newestTask++
	t.Number = m.newestTask
	m.tasks = append(m.tasks, &t)
}

// CompleteSync makes a member's staged writes durable up to seq, sends the messages that have
// waited for them, and reports the completion to the node.
func (c *Cluster) CompleteSync(id node.ID, seq uint64) {
	m := c.running(id)
	if c.err != nil || m.paused || m.failed != nil {
		return
	}
	m.log.Complete(seq)
	c.check(c.checker.checkDurable(m))
	for len(m.syncs) > 0 && m.syncs[0] <= seq {
		m.syncs = m.syncs[1:]
	}
	kept := m.held[:0]
	for _, h := range m.held {
		if h.seq > seq {
			kept = append(kept, h)
			continue
		}
		c.leave(m, h.message)
	}
	m.held = kept
	c.Step(id, &node.Synced{Seq: seq})
}

// CompleteAll completes all syncs of a member that are under way, merged into one. It reports
// whether there were any.
func (c *Cluster) CompleteAll(id node.ID) bool {
	syncs := c.running(id).syncs
	if len(syncs) == 0 {
		return false
	}
	c.CompleteSync(id, syncs[len(syncs)-1])
	return true
}

// CrashDurable is like [Cluster.Crash], but the writes up to seq become durable first, without the
// member being told.
func (c *Cluster) CrashDurable(id node.ID, seq uint64) {
	m := c.running(id)
	m.log.Complete(seq)
	c.check(c.checker.checkDurable(m))
	c.Crash(id)
}

// CrashTorn is like [Cluster.Crash], but the given number of the oldest pending writes become
// durable first. They may be only a part of what one step has staged.
func (c *Cluster) CrashTorn(id node.ID, writes int) {
	m := c.running(id)
	m.log.PartialSync(writes)
	c.check(c.checker.checkDurable(m))
	c.Crash(id)
}

// Do completes the member's i-th task successfully: a read returns the log's current entries, and a
// snapshot becomes durable.
func (c *Cluster) Do(id node.ID, i int) { c.finish(id, i, true) }

// Fail makes the member's i-th task fail: a snapshot cannot be taken, and a read returns the
// entries that the log contained when the read was requested.
func (c *Cluster) Fail(id node.ID, i int) { c.finish(id, i, false) }

func (c *Cluster) finish(id node.ID, i int, well bool) {
	m := c.running(id)
	if i < 0 || i >= len(m.tasks) {
		panic(fmt.Sprintf("nodetest: member %d has no task %d", id, i))
	}
	if c.err != nil || m.paused || m.failed != nil {
		return
	}
	t := m.tasks[i]
	m.tasks = append(m.tasks[:i:i], m.tasks[i+1:]...)
	switch t.Kind {
	case TaskRead:
		entries := t.entries
		if well {
			entries = m.log.Read(t.Read.Lo, t.Read.Hi, t.Read.BytesMax)
		}
		c.Step(id, &node.EntriesRead{
			Requester: t.Read.Requester, Lo: t.Read.Lo, Hi: t.Read.Hi,
			Entries: entries,
		})
	case TaskTake:
		if !well {
			c.Step(id, &node.SnapshotFailed{Index: t.Meta.Index})
			return
		}
		meta := t.Meta
		meta.Handle = c.store(t.state)
		c.Step(id, &node.SnapshotSaved{Meta: meta})
	case TaskRestore:
		c.Step(id, &node.Restored{Index: t.Meta.Index})
	case TaskReport:
		c.Step(id, &node.SnapshotSent{Peer: t.To, OK: t.OK})
	}
}

// store keeps a state and returns its handle.
func (c *Cluster) store(s *State) any {
	c.states = append(c.states, s)
	return len(c.states)
}

// state returns the state of a handle. A handle that a test made up stands for the empty state.
func (c *Cluster) state(handle any) *State {
	if at, ok := handle.(int); ok && at > 0 && at <= len(c.states) {
		return c.states[at-1]
	}
	return &State{}
}
