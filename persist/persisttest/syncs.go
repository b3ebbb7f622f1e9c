package persisttest

import (
	"sync/atomic"

	"example.com/raftactor/node"
)

var syncChecks = []check{
	{name: "every sync is answered", do: answeredSyncs},
	{name: "a sync of nothing is answered", do: emptySyncs},
	{name: "many members sync at once", do: manyMembersSync},
	{name: "a member is closed while its writes are in flight", do: closedInFlight},
	{name: "statistics are available from any goroutine", do: statistics},
}

func answeredSyncs(p *probe) {
	m := p.member("group", 1)
	for i := range 500 {
		m.append(1, i%100)
		m.ask()
	}
	m.waitFor(500 * seqStep)
	m.checkModel("synced")
	for i := range 50 {
		m.setHardState(node.HardState{Term: node.Term(i + 1)})
		m.sync()
	}
	p.survives(m)
}

func emptySyncs(p *probe) {
	m := p.member("group", 1)
	m.sync()
	m.append(1, 10)
	m.sync()
	m.sync()
	m.append(1, 20)
	m.ask()
	m.ask()
	m.sync()
	p.survives(m)
}

func manyMembersSync(p *probe) {
	for id := node.ID(1); id <= 16; id++ {
		p.member("group", id)
	}
	p.parallel(len(p.members), func(i int) {
		m := p.members[i]
		for k := range 40 {
			m.append(1, 10*i, k)
			if k%9 == 8 {
				m.truncate(m.model.last() - 3)
				m.append(node.Term(k), 7)
			}
			if k%3 == 0 {
				m.sync()
			} else {
				m.ask()
			}
		}
	})
	p.survives(p.members...)
}

// closedInFlight closes a member with syncs in flight. The records of one sync must survive either
// completely or not at all, and acknowledged records must survive.
func closedInFlight(p *probe) {
	m := p.member("group", 1)
	for round := range 5 {
		steps := node.Index(20 * (round + 1))
		from := m.model.last()
		for i := from + 1; i <= from+steps; i++ {
			m.append(1, 50)
			m.setHardState(node.HardState{Term: 1, Vote: node.ID(i)})
			m.ask()
		}
		m.close()
		answered := from + node.Index(m.durable()/seqStep)
		m.openWhenWritten()
		last, vote := m.log.LastIndex(), m.log.HardState().Vote
		if last < answered || last > from+steps || vote != node.ID(last) {
			p.fatalf("closed while steps up to %d were in flight, and %d had been answered: the "+
				"log ends at %d, and "+
				"the hard state is of step %d", from+steps, answered, last, vote)
		}
		if last < m.model.last() {
			m.model.truncate(last + 1)
		}
		m.model.hard = node.HardState{Term: 1, Vote: node.ID(last)}
		m.checkModel("opened again")
	}
	p.survives(m)
}

// openWhenWritten opens the member as soon as it is no longer in use.
func (m *member) openWhenWritten() {
	var storage node.Storage
	m.eventually(func() bool {
		var err error
		storage, err = m.Store.Open(m.group, m.id)
		if err != nil && !inUse(err) {
			m.must(err, "opening member %d of group %q again", m.id, m.group)
		}
		return err == nil
	}, "a member that was closed is still in use")
	m.use(storage)
}

func statistics(p *probe) {
	m := p.member("group", 1)
	m.storage.OnCompactionNeeded(func(node.Index) {})
	var stop atomic.Bool
	p.parallel(2, func(i int) {
		if i == 1 {
			for !stop.Load() {
				if s := m.storage.Stats(); s.RetainedBytes < 0 {
					p.fatalf("a member pins %d bytes", s.RetainedBytes)
				}
			}
			return
		}
		defer stop.Store(true)
		for range 50 {
			m.append(1, 1000, 1000)
			m.sync()
		}
		m.compact(m.model.last(), m.model.last(), nil)
		m.sync()
	})
	p.survives(m)
}
