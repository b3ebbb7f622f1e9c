//go:build linux

package main

import (
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/internal/suites/powertest/ledger"
)

// join lets two servers join the group of a third. They get their IDs from the group, and keep
// them in files outside the store.
func join(p *program) {
	members := open("a", lone(dirOf(1)))
	p.propose(members[0], 2)
	for _, s := range joiners() {
		m := open("a", s)[0]
		id := must(m.Status(p.ctx)).GetId()
		p.promise(ledger.Facts{Joined: map[string]uint64{s.options.Dir: id}})
		members = append(members, m)
	}
	awaitThreeVoters(p, members[0])
	p.propose(members[0], 2) // now a quorum has the last configuration
	for _, m := range members {
		must(p.read(m))
		check(m.Snapshot(p.ctx)) // and now each member has it, so any two can elect a leader
	}
}

// verifyJoin starts all servers as before. No member may join a second time.
func verifyJoin(p *program) {
	verifyIDFiles(p)
	members := openJoined()
	p.verify(members)
	awaitThreeVoters(p, members[0])
	if got := must(members[0].LeaderStatus(p.ctx)).GetMembers(); len(got) != 3 {
		fatalf("got the members %v, want three", got)
	}
}

func restartJoined(p *program) { p.write(openJoined()) }

// verifyWithoutFounder starts only the joined members. They are a quorum, and must open although
// the address in their Join does not answer.
func verifyWithoutFounder(p *program) {
	p.verify(open("a", joiners()...))
	verifyIDFiles(p)
}

// verifyIDFiles reads the files, because a member hides the loss of its file if it can: it takes
// the ID from its store. Release 0.9 cannot do that after a rollback.
func verifyIDFiles(p *program) {
	for dir, want := range p.facts.Joined {
		if got := groupfile.ReadID(dir, "a"); got != want {
			fatalf("%s contains the ID %d, want %d", groupfile.ID(dir, "a"), got, want)
		}
	}
}

func awaitThreeVoters(p *program, m member) {
	for {
		voters := 0
		for _, other := range must(m.Status(p.ctx)).GetMembers() {
			if other.GetVoter() {
				voters++
			}
		}
		if voters >= 3 {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func openJoined() []member { return append(open("a", lone(dirOf(1))), open("a", joiners()...)...) }

func joiners() (servers []server) {
	for _, number := range []int{2, 3} {
		servers = append(servers, newServer(raftactor.Options{
			Dir: dirOf(number), Address: addressOf(number), Join: addressOf(1),
		}))
	}
	return servers
}
