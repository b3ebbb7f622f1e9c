package nodetest

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"

	"example.com/raftactor/node"
)

// Options configure the members of a [Cluster].
type Options struct {
	// Node is the configuration of every member, except for ID, Seed and Bootstrap.
	Node node.Config
	// Seed determines the seeds of the nodes.
	Seed uint64
	// EntriesInMemory is passed to [Log.KeepInMemory].
	EntriesInMemory int
	// Trace, if not nil, receives every event and action, one per line.
	Trace io.Writer
	// Observe, if not nil, is called for every step, after its actions have been carried out.
	Observe func(id node.ID, event node.Event, actions []node.Action)
	// Unchecked switches the checker off, for groups in which a member lies.
	Unchecked bool
}

// A Cluster is a group under the control of a test. It is not safe for concurrent use. Calls that
// make no sense, such as a step of a member that is down, panic.
type Cluster struct {
	options      Options
	seeds        uint64
	incarnations uint64
	// founders is the first configuration.
	founders node.Configuration
	// members are in ascending order of ID.
	members []*Member
	network []*Packet
	sent    uint64
	cuts    map[link]bool
	// states are the snapshots ever taken; a handle is a position here, plus one.
	states  []*State
	checker *checker
	steps   int
	err     error
}

// New makes a cluster without members.
func New(options Options) *Cluster {
	return &Cluster{
		options: options, seeds: options.Seed, cuts: map[link]bool{}, checker: newChecker(),
	}
}

// Bootstrap starts the founding members of the group, all of them voters.
func (c *Cluster) Bootstrap(ids ...node.ID) {
	founding := make([]node.Member, 0, len(ids))
	for _, id := range ids {
		c.add(id)
		founding = append(founding, node.Member{ID: id, Suffrage: node.Voter})
	}
	c.founders = node.NewConfiguration(founding...)
	c.checker.founded(c.founders)
	for _, id := range ids {
		m := c.Member(id)
		m.founder = true
		c.start(m)
	}
}

// StartJoiner starts a member without a group, for a leader to add.
func (c *Cluster) StartJoiner(id node.ID) { c.start(c.add(id)) }

func (c *Cluster) add(id node.ID) *Member {
	m := &Member{id: id, config: c.options.Node, log: c.newLog(id)}
	at := 0
	for at < len(c.members) && c.members[at].id < id {
		at++
	}
	if at < len(c.members) && c.members[at].id == id {
		panic(fmt.Sprintf("nodetest: there is a member %d already", id))
	}
	c.members = append(c.members, nil)
	copy(c.members[at+1:], c.members[at:])
	c.members[at] = m
	return m
}

// newLog returns the storage for a new incarnation. Incarnations are numbered across the cluster,
// so those of member 3 look like 0x301 or 0x304.
func (c *Cluster) newLog(id node.ID) *Log {
	c.incarnations++
	l := NewLog(node.Incarnation(uint64(id)<<8 + c.incarnations))
	l.KeepInMemory(c.options.EntriesInMemory)
	return l
}

// start makes a node on the member's log.
func (c *Cluster) start(m *Member) {
	config := m.config
	config.ID, config.Seed = m.id, c.nextSeed()
	if m.founder {
		config.Bootstrap = c.founders
	}
	n, err := node.New(config, m.log)
	if err != nil {
		c.fail(fmt.Errorf("member %d cannot start: %w", m.id, err))
		return
	}
	m.up(n)
	c.tracef("start %d life %x seed %x", m.id, uint64(m.log.Incarnation()), config.Seed)
	c.check(c.checker.started(m))
}

// nextSeed returns the seed for a node. It uses a different generator than the nodes do, so that no
// two nodes draw the same numbers.
func (c *Cluster) nextSeed() uint64 {
	c.seeds = c.seeds*6364136223846793005 + 1442695040888963407
	return c.seeds ^ c.seeds>>33
}

// Crash stops a member at once. Its unsynced writes are lost, as are its messages that waited for a
// sync, and its tasks.
func (c *Cluster) Crash(id node.ID) {
	m := c.running(id)
	c.tracef("crash %d", id)
	m.log.Crash()
	c.checker.crashed(m)
	m.down()
}

// Restart starts a member that is down, with the durable part of its log.
func (c *Cluster) Restart(id node.ID) {
	m := c.Member(id)
	if m.node != nil {
		panic(fmt.Sprintf("nodetest: restarting member %d, which is up", id))
	}
	if c.err == nil {
		c.start(m)
	}
}

// Wipe gives a member that is down an empty storage, with a new incarnation. The member next starts
// as a joiner. If asFounder is true and the member was a founder, it instead starts as a founder
// that believes that the group is new.
func (c *Cluster) Wipe(id node.ID, asFounder bool) {
	m := c.Member(id)
	if m.node != nil {
		panic(fmt.Sprintf("nodetest: wiping member %d, which is up", id))
	}
	c.tracef("wipe %d", id)
	_, founded := c.founders.Member(id)
	m.log, m.founder = c.newLog(id), asFounder && founded
}

// Pause stops a member's process for a while: until [Cluster.Resume] nothing reaches it and no sync
// completes, and its ticks add up.
func (c *Cluster) Pause(id node.ID) { c.running(id).paused = true }

// Resume lets a paused member go on. Its next tick includes the ticks that it has missed.
func (c *Cluster) Resume(id node.ID) { c.running(id).paused = false }

// Member returns the member with the id.
func (c *Cluster) Member(id node.ID) *Member {
	for _, m := range c.members {
		if m.id == id {
			return m
		}
	}
	panic(fmt.Sprintf("nodetest: there is no member %d", id))
}

// Members returns all members in ascending order of ID. It must not be changed.
func (c *Cluster) Members() []*Member { return c.members }

// Err returns the first violation that was found, or nil.
func (c *Cluster) Err() error { return c.err }

// Report stops the cluster with a violation that the caller has found.
func (c *Cluster) Report(finding error) { c.fail(finding) }

// Steps returns the number of events that all nodes have handled.
func (c *Cluster) Steps() int { return c.steps }

// running returns a member that is up.
func (c *Cluster) running(id node.ID) *Member {
	m := c.Member(id)
	if m.node == nil {
		panic(fmt.Sprintf("nodetest: member %d is down", id))
	}
	return m
}

func (c *Cluster) fail(err error) {
	if c.err == nil && err != nil {
		c.err = fmt.Errorf("step %d: %w", c.steps, err)
		c.tracef("FAILED: %v", c.err)
	}
}

func (c *Cluster) check(finding error) {
	if !c.options.Unchecked {
		c.fail(finding)
	}
}

// Step passes an event to a member, and carries out the resulting actions. The actions belong to
// the node, and are valid until its next step. If the node fails, the member stops, and
// [Member.Failed] returns the error. [Cluster.Crash] followed by [Cluster.Restart] starts it again.
func (c *Cluster) Step(id node.ID, event node.Event) []node.Action {
	m := c.running(id)
	if c.err != nil || m.failed != nil || m.paused {
		return nil
	}
	c.steps++
	c.traceEvent(id, event)
	c.checker.before(m, event)
	actions, err := c.stepSafely(m, event)
	if err != nil {
		c.tracef("  failed: %v", err)
		c.stop(m, err)
		return nil
	}
	if c.err != nil {
		return nil
	}
	c.check(c.checker.checkWrites(m))
	c.carryOut(m, actions)
	c.check(c.checker.after(m, event, actions))
	if c.options.Observe != nil {
		c.options.Observe(id, event, actions)
	}
	return actions
}

// stop stops a member whose node has failed. That is a violation unless an injected disk failure
// has caused it.
func (c *Cluster) stop(m *Member, err error) {
	m.failed = err
	m.forget()
	c.checker.crashed(m)
	if m.log.failWith == nil || !errors.Is(err, m.log.failWith) {
		c.fail(fmt.Errorf("member %d stops: %w", m.id, err))
	}
}

// stepSafely steps the node, and records a panic as a violation.
func (c *Cluster) stepSafely(m *Member, event node.Event) (actions []node.Action, err error) {
	defer func() {
		if r := recover(); r != nil {
			c.fail(fmt.Errorf("member %d panicked: %v\n%s", m.id, r, debug.Stack()))
		}
	}()
	return m.node.Step(event)
}
