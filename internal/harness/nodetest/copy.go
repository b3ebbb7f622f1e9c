package nodetest

import (
	"fmt"

	"example.com/raftactor/node"
)

// Copy returns a copy of the durable part of the log, for [Cluster.PutBack].
func (l *Log) Copy() *Log {
	return &Log{
		written: l.durable.Clone(), durable: l.durable.Clone(),
		memo: l.durableMemo, durableMemo: l.durableMemo, withhold: l.withhold, failAfter: -1,
	}
}

// PutBack replaces the storage of a member that is down by a copy, which was made while it was
// down, too. The checker counts no vote or acknowledgement of the member until it has renewed its
// incarnation.
func (c *Cluster) PutBack(id node.ID, old *Log) {
	m := c.Member(id)
	if m.node != nil {
		panic(fmt.Sprintf("nodetest: replacing the storage of member %d, which is up", id))
	}
	c.tracef("put back a copy of %d", id)
	m.log = old.Copy()
	m.log.outdated = old.Incarnation()
	start := node.NewStart(old.Start().Number(), uint32(c.nextSeed()))
	m.log.written.SetStart(start)
	m.log.durable.SetStart(start)
}
