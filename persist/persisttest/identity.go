package persisttest

import "example.com/raftactor/node"

var identityChecks = []check{
	{name: "a new member is empty", do: newMember},
	{name: "each member has its own incarnation", do: distinctIncarnations},
	{name: "a member is open once at a time", do: handedOutOnce},
	{name: "members do not mix", do: membersDoNotMix},
}

func newMember(p *probe) {
	m := p.member("group", 1)
	m.checkModel("new")
	if term, err := m.log.Term(0); term != 0 || err != nil {
		p.errorf("the term of index 0 is %d, %v", term, err)
	}
	if s := m.storage.Stats(); s.RetainedBytes < 0 {
		p.errorf("a new member pins %d bytes", s.RetainedBytes)
	}
	p.survives(m)
}

func distinctIncarnations(p *probe) {
	seen := map[node.Incarnation]*member{}
	for id := node.ID(1); id <= 4; id++ {
		for _, group := range []string{"a", "b"} {
			m := p.member(group, id)
			incarnation := m.log.Incarnation()
			if other := seen[incarnation]; other != nil {
				p.errorf("member %d of %q and member %d of %q have the same incarnation", id, group,
					other.id, other.group)
			}
			if incarnation == 0 {
				p.errorf("member %d of %q has the incarnation 0", id, group)
			}
			seen[incarnation] = m
		}
	}
	p.survives(p.members...)
}

func handedOutOnce(p *probe) {
	m := p.member("group", 1)
	refused := func(when string) {
		if _, err := p.Store.Open("group", 1); !inUse(err) {
			p.errorf("opening a member that is open, %s: %v, want ErrInUse", when, err)
		}
	}
	refused("new")
	m.append(1, 10)
	m.sync()
	refused("written to")
	p.member("group", 2)
	p.member("other", 1)
	m.close()
	m.open()
	refused("for the second time")
	m.checkModel("opened again")
}

func membersDoNotMix(p *probe) {
	names := []string{"a", "a-1", "A", "1", "a.b_c"}
	for i, group := range names {
		for id := node.ID(1); id <= 3; id++ {
			m := p.member(group, id)
			m.model.source.Uint64()
			for range i {
				m.model.source.Uint64() // different data for each group
			}
			m.setHardState(node.HardState{Term: node.Term(i + 1), Vote: id})
			m.setIncarnation(node.Incarnation(i*10) + node.Incarnation(id))
			m.append(node.Term(i+1), i, 20, int(id))
		}
	}
	for i, m := range p.members { // interleave the members' operations
		if i%2 == 0 {
			m.truncate(2)
		}
		m.sync()
	}
	for _, m := range p.members {
		m.compact(1, 1, []byte(m.group))
		m.append(node.Term(100+m.id), 5)
	}
	p.survives(p.members...)
}
