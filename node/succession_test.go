package node

import (
	"fmt"
	"slices"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
)

// stopped returns a group of which one member led and has stopped. The short members lack its last
// entry.
func stopped(t *testing.T, leader ID, short []ID, ids ...ID) *pump {
	t.Helper()
	p := newPump(t, Config{}, ids...)
	p.elect(leader)
	p.step(leader, &Propose{Commands: [][]byte{{1}}})
	for _, m := range p.queue {
		if !slices.Contains(short, m.Head().To) {
			p.step(m.Head().To, &Receive{Message: m})
		}
	}
	p.queue = nil
	delete(p.nodes, leader)
	return p
}

func (p *pump) leaders() (ids []ID) {
	for id, n := range p.nodes {
		if n.Role() == Leader {
			ids = append(ids, id)
		}
	}
	return ids
}

func without(ids []ID, id ID) []ID {
	return slices.DeleteFunc(slices.Clone(ids), func(other ID) bool { return other == id })
}

// TestStoppedLeaderIsSucceededWithoutATick: the followers notice its end in any order and at any
// time, and some of them lack its last entry. Exactly one of them leads.
func TestStoppedLeaderIsSucceededWithoutATick(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for seed := range uint64(3000) {
		random := newRNG(seed, 1)
		ids := []ID{1, 2, 3, 4, 5}[:random.between(1, 2)*2+1]
		leader := ids[random.between(0, len(ids)-1)]
		var short []ID
		unaware := without(ids, leader)
		for _, id := range unaware {
			if random.between(0, 2) == 0 {
				short = append(short, id)
			}
		}
		p := stopped(t, leader, short, ids...)
		for len(unaware) > 0 || len(p.queue) > 0 {
			if i := random.between(0, 4*len(ids)); i < len(unaware) {
				p.step(unaware[i], &PeerStopped{Peer: leader})
				unaware = slices.Delete(unaware, i, i+1)
			} else if len(p.queue) > 0 {
				p.deliverAny(&random)
			}
		}
		if got := p.leaders(); len(got) != 1 {
			t.Fatalf("seed %d: leader %d of %v stopped, %v are behind: %v lead",
				seed, leader, ids, short, got)
		}
	}
}

// On a long or flooded route, each message takes longer than a heartbeat interval.
func TestSuccessionOnASlowRouteSplitsNoVote(t *testing.T) {
	for _, ids := range [][]ID{{1, 2, 3}, {1, 2, 3, 4, 5}} {
		p := stopped(t, 1, nil, ids...)
		term := p.nodes[2].hardState.Term
		for _, id := range ids[1:] {
			p.step(id, &PeerStopped{Peer: 1})
		}
		for range 4 { // pre-votes, votes, and their replies
			sent := p.queue
			p.queue = nil
			for _, id := range ids[1:] {
				for range p.nodes[id].cfg.HeartbeatTicks {
					p.step(id, &Tick{Elapsed: 1})
				}
			}
			for _, m := range sent {
				if m.Head().To != 1 {
					p.step(m.Head().To, &Receive{Message: m})
				}
			}
		}
		if got := p.leaders(); len(got) != 1 || p.nodes[got[0]].hardState.Term != term+1 {
			t.Errorf("%d voters: %v lead, want one in the next term", len(ids), got)
		}
	}
}

// TestFoundersElectALeaderWithoutATick: they start in any order, and messages to one that does
// not run yet is lost. Exactly one of them leads when all have started.
func TestFoundersElectALeaderWithoutATick(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for seed := range uint64(3000) {
		random := newRNG(seed, 1)
		ids := []ID{1, 2, 3, 4, 5}[:random.between(1, 2)*2+1]
		p := &pump{tb: t, nodes: map[ID]*Node{}, applied: map[ID]int{}}
		for waiting := slices.Clone(ids); len(waiting) > 0 || len(p.queue) > 0; {
			if i := random.between(0, 4*len(ids)); i < len(waiting) {
				id := waiting[i]
				waiting = slices.Delete(waiting, i, i+1)
				n, err := New(Config{ID: id, Seed: seed*10 + uint64(id), Bootstrap: Voters(ids...)}, NewMemoryLog(incarnationOf(id)))
				must(t, err)
				p.nodes[id] = n
				p.step(id, &Campaign{Yield: true})
			} else if len(p.queue) > 0 {
				p.deliverAny(&random)
			}
		}
		if got := p.leaders(); len(got) != 1 {
			t.Fatalf("seed %d: %v of the founders %v lead", seed, got, ids)
		}
	}
}

// TestMembersThatRestartTogetherLeaveTheLeader: two of three are a majority, and neither has heard
// from the leader yet.
func TestMembersThatRestartTogetherLeaveTheLeader(t *testing.T) {
	for seed := range uint64(200) {
		p := &pump{tb: t, nodes: map[ID]*Node{}, applied: map[ID]int{}}
		logs := map[ID]*MemoryLog{}
		start := func(id ID, config Config) {
			config.ID, config.Seed = id, seed*10+uint64(id)
			n, err := New(config, logs[id])
			must(t, err)
			p.nodes[id] = n
		}
		for id := ID(1); id <= 3; id++ {
			logs[id] = NewMemoryLog(incarnationOf(id))
			start(id, Config{Bootstrap: Voters(1, 2, 3)})
		}
		term := p.elect(1).Term()
		p.run()
		for id := ID(2); id <= 3; id++ {
			logs[id].SetStart(NewStart(logs[id].Start().Number()+1, uint32(seed)))
			start(id, Config{})
			p.step(id, &Campaign{Yield: true})
		}
		p.run()
		for random, tick := newRNG(seed, 1), 0; tick < 9; tick++ { // less than an election timeout
			for waiting := []ID{1, 2, 3}; len(waiting) > 0; {
				k := random.between(0, len(waiting)-1)
				p.step(waiting[k], &Tick{Elapsed: 1})
				waiting = slices.Delete(waiting, k, k+1)
				if random.between(0, 1) == 0 {
					p.run()
				}
			}
			p.run()
		}
		if leader := p.nodes[1]; leader.Role() != Leader || leader.Term() != term {
			t.Fatalf("seed %d: the leader was deposed", seed)
		}
	}
}

// deliverAny delivers the oldest message of a random sender to a random receiver.
func (p *pump) deliverAny(random *rng) {
	any := p.queue[random.between(0, len(p.queue)-1)].Head()
	i := slices.IndexFunc(p.queue, func(m Message) bool {
		return m.Head().From == any.From && m.Head().To == any.To
	})
	m := p.queue[i]
	p.queue = slices.Delete(p.queue, i, i+1)
	if p.nodes[m.Head().To] != nil {
		p.step(m.Head().To, &Receive{Message: m})
	}
}

// TestSuccessionWithoutAllFollowers: one more member is down, so the others go by majority.
func TestSuccessionWithoutAllFollowers(t *testing.T) {
	for down := ID(2); down <= 5; down++ {
		t.Run(fmt.Sprint(down), func(t *testing.T) {
			p := stopped(t, 1, nil, 1, 2, 3, 4, 5)
			delete(p.nodes, down)
			for id := range p.nodes {
				p.step(id, &PeerStopped{Peer: 1})
			}
			p.run()
			equal(t, "leaders", len(p.leaders()), 0)
			for range (Config{}).withDefaults().HeartbeatTicks {
				for id := range p.nodes {
					p.step(id, &Tick{Elapsed: 1})
				}
				p.run()
			}
			equal(t, "leaders after a heartbeat interval", len(p.leaders()), 1)
		})
	}
}

// TestFalseAlarmAtAMinorityCostsNoLeader: a follower that loses the leader alone is refused.
func TestFalseAlarmAtAMinorityCostsNoLeader(t *testing.T) {
	p := newPump(t, Config{}, 1, 2, 3)
	leader := p.elect(1)
	term := leader.Term()
	for range 20 {
		for _, id := range []ID{2, 3} {
			p.step(id, &PeerStopped{Peer: 1})
			p.run()
			for range 2 * leader.cfg.HeartbeatTicks { // until a heartbeat that is not late
				for member := range p.nodes {
					p.step(member, &Tick{Elapsed: 1})
				}
				p.run()
			}
			equal(t, "leader of the follower", p.nodes[id].Leader(), 1)
		}
	}
	equal(t, "role", leader.Role(), Leader)
	equal(t, "term", leader.Term(), term)
}

// TestEndOfAnotherMemberMattersToNobody: only the end of the leader begins a succession.
func TestEndOfAnotherMemberMattersToNobody(t *testing.T) {
	s := start(t, given{}).follows(2, 1)
	want(t, s.does(&PeerStopped{Peer: 3}))
	want(t, s.does(&PeerStopped{Peer: 1}))
	equal(t, "leader", s.leader, 2)
	leader := start(t, given{}).leads()
	want(t, leader.does(&PeerStopped{Peer: 2}))
	want(t, leader.does(&PeerStopped{Peer: 1}))
	equal(t, "role", leader.role, Leader)
}

// TestSuccessionRightAfterTheFounding: one follower knows already that the group id is committed,
// and the other does not. They must agree on who succeeds the leader.
func TestSuccessionRightAfterTheFounding(t *testing.T) {
	for seed := range uint64(20) {
		p := &pump{tb: t, nodes: map[ID]*Node{}, applied: map[ID]int{}}
		for id := ID(1); id <= 3; id++ {
			n, err := New(Config{ID: id, Seed: seed*10 + uint64(id), Bootstrap: Voters(1, 2, 3)}, NewMemoryLog(incarnationOf(id)))
			must(t, err)
			p.nodes[id] = n
		}
		next := func() Message {
			m := p.queue[0]
			p.queue = p.queue[1:]
			return m
		}
		p.step(1, &Campaign{})
		for p.nodes[1].group == 0 || p.nodes[3].group == 0 {
			m := next()
			if _, ok := m.(*Heartbeat); ok && m.Head().To == 2 && p.nodes[1].group != 0 {
				continue // so 2 does not learn it
			}
			p.step(m.Head().To, &Receive{Message: m})
		}
		if p.nodes[2].group != 0 || p.nodes[2].last() != p.nodes[3].last() {
			t.Fatal("the followers do not differ in the group id only")
		}
		p.queue = nil
		delete(p.nodes, 1)
		for id := ID(2); id <= 3; id++ {
			p.step(id, &PeerStopped{Peer: 1})
		}
		for messages := 0; len(p.queue) > 0 && messages < 1000; messages++ {
			if m := next(); p.nodes[m.Head().To] != nil {
				p.step(m.Head().To, &Receive{Message: m})
			}
		}
		if len(p.leaders()) != 1 || len(p.queue) > 0 {
			t.Errorf("seed %d: %d leaders, and %d messages in flight", seed, len(p.leaders()), len(p.queue))
		}
	}
}
