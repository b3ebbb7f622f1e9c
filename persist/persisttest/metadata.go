package persisttest

import "example.com/raftactor/node"

var metadataChecks = []check{
	{name: "the last hard state stays", do: hardState},
	{name: "the commit index does not go back", do: commitIndex},
	{name: "a new incarnation stays", do: newIncarnation},
	{name: "the founding configuration stays", do: founding},
	{name: "compaction does not change the metadata", do: metadataOutlivesEntries},
}

func hardState(p *probe) {
	m := p.member("group", 1)
	for _, s := range []node.HardState{
		{Term: 1},
		{Term: 1, Vote: 3, VoteIncarnation: 30},
		{Term: node.TermMax, Vote: 1<<64 - 1, VoteIncarnation: 1<<64 - 1},
		{Term: 9, Vote: 2},
	} {
		m.setHardState(s)
		p.survives(m)
	}
	m.setHardState(node.HardState{Term: 10})
	m.setHardState(node.HardState{Term: 11, Vote: 1})
	p.survives(m)
}

func commitIndex(p *probe) {
	m := p.member("group", 1)
	m.append(1, 10, 20, 30, 40, 50)
	m.setCommit(2)
	p.survives(m)
	m.setCommit(3) // with nothing staged
	p.survives(m)
	m.setHardState(node.HardState{Term: 2})
	p.survives(m)
	m.truncate(5)
	m.append(2, 60, 70)
	m.setCommit(6)
	p.survives(m)
	m.compact(4, 3, nil)
	p.survives(m)
	m.install(9, 2, nil)
	p.survives(m)
	m.setCommit(9)
	m.append(2, 80)
	p.survives(m)
}

// newIncarnation checks that a new incarnation leaves everything else unchanged, including
// snapshots.
func newIncarnation(p *probe) {
	m, other := p.member("group", 1), p.member("group", 2)
	m.append(1, 10, 20, 30)
	m.compact(2, 1, []byte("state"))
	p.survives(m, other)
	m.setIncarnation(1<<64 - 1)
	p.survives(m, other)
	m.setIncarnation(5)
	m.append(1, 40)
	m.compact(3, 3, []byte("another state"))
	p.survives(m, other)
}

func founding(p *probe) {
	m, joiner := p.member("group", 1), p.member("group", 2)
	m.setFounding(configuration(3))
	p.survives(m, joiner)
	m.append(1, 1)
	m.install(9, 3, nil)
	p.survives(m, joiner)
}

// metadataOutlivesEntries checks that operations on entries do not change the metadata.
func metadataOutlivesEntries(p *probe) {
	m := p.member("group", 1)
	m.setFounding(configuration(2))
	m.setHardState(node.HardState{Term: 4, Vote: 2, VoteIncarnation: 22})
	m.setIncarnation(22)
	m.append(4, 1, 2, 3, 4, 5)
	m.truncate(5)
	m.setCommit(3)
	p.survives(m)
	m.compact(3, 2, nil)
	p.survives(m)
	m.compact(4, 4, nil)
	p.survives(m)
	m.install(100, 7, nil)
	p.survives(m)
}
