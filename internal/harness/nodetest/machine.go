package nodetest

import (
	"hash/fnv"

	"example.com/raftactor/node"
)

// A job is work for a state machine, which does its jobs in order.
type job struct {
	kind    jobKind
	entries []node.Entry
	meta    node.SnapshotMeta
}

type jobKind uint8

const (
	applyJob jobKind = iota
	takeJob
	restoreJob
)

// Slow makes a member's state machine slow, or fast again. A fast state machine, which is the
// default, finishes its jobs before anything else happens. A slow one does them only in
// [Cluster.Work], and [Cluster.Settle] does not wait for it.
func (c *Cluster) Slow(id node.ID, slow bool) {
	m := c.running(id)
	m.slow = slow
	if !slow {
		c.work(m, len(m.jobs))
	}
}

// Work lets a member's state machine do up to the given number of its oldest jobs, and reports any
// new progress to the node. The progress of a fast state machine is also reported only by Work, or
// by [Cluster.Settle].
func (c *Cluster) Work(id node.ID, jobs int) {
	m := c.running(id)
	if c.err != nil || m.paused || m.failed != nil {
		return
	}
	c.work(m, min(jobs, len(m.jobs)))
	if m.machine.Index > m.reported {
		m.reported = m.machine.Index
		c.Step(id, &node.MachineApplied{Index: m.reported})
	}
}

func (c *Cluster) work(m *Member, jobs int) {
	for _, j := range m.jobs[:jobs] {
		switch j.kind {
		case applyJob:
			for _, e := range j.entries {
				m.machine.apply(e)
			}
		case takeJob:
			m.addTask(Task{Kind: TaskTake, Meta: j.meta, state: m.machine.capture()})
		case restoreJob:
			m.machine = c.state(j.meta.Handle).capture()
			m.reported = max(m.reported, m.machine.Index) // the task reports it
			m.addTask(Task{Kind: TaskRestore, Meta: j.meta})
		}
	}
	m.jobs = append(m.jobs[:0], m.jobs[jobs:]...)
}

// State is the state of a member's state machine: all entries that it has applied. A captured State
// shares memory with later states, and never changes.
type State struct {
	// Index is the index of the last applied entry.
	Index node.Index
	// Entries are all applied entries, of every kind, from index 1 on.
	Entries []node.Entry
	// Hash is the hash of Entries.
	Hash uint64
}

// apply applies one entry.
func (s *State) apply(e node.Entry) {
	s.Index = e.Index
	s.Entries = append(s.Entries, e)
	s.Hash = chain(s.Hash, &e)
}

// capture returns the state as it is now.
func (s *State) capture() *State {
	c := *s
	c.Entries = c.Entries[:len(c.Entries):len(c.Entries)]
	return &c
}

// Commands returns the commands applied, in order.
func (s *State) Commands() [][]byte {
	var commands [][]byte
	for i := range s.Entries {
		if s.Entries[i].Kind == node.EntryCommand {
			commands = append(commands, s.Entries[i].Data)
		}
	}
	return commands
}

// chain continues a hash over entries.
func chain(hash uint64, e *node.Entry) uint64 {
	for _, v := range [...]uint64{uint64(e.Index), uint64(e.Term), uint64(e.Kind), sum(e.Data)} {
		hash = (hash ^ v) * 0x9e3779b97f4a7c15
		hash ^= hash >> 29
	}
	return hash
}

func sum(data []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(data)
	return h.Sum64()
}
