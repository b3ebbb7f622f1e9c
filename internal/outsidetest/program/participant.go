package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A participant proposes and subscribes at a member in another process. When that ends, it continues
// at the next one. It has no timeouts, so a lost message without a report stalls it.
type participant struct {
	members []*actor.PID
	at      int // the position in members

	session         uint64
	proposed, total uint64
	unanswered      map[uint64]*raft.Propose
	// next is the index from which commands are missing.
	next uint64
}

// proposeUpTo is the number of commands to propose in all.
type proposeUpTo uint64

func (p *participant) member() *actor.PID { return p.members[p.at%len(p.members)] }

func (p *participant) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case proposeUpTo:
		if p.total = uint64(m); p.session == 0 {
			p.connect(ctx)
		}
		p.propose(ctx)
	case *actor.Terminated:
		if m.Who.Equal(p.member()) {
			p.at++
			p.connect(ctx)
		}
	case *raft.SessionOpened:
		p.session = cmp.Or(p.session, m.Session)
		p.propose(ctx)
	case *raft.Proposed:
		delete(p.unanswered, m.Tag)
	case *raft.Rejected: // the session makes another attempt safe
		if request := p.unanswered[m.Tag]; request != nil {
			ctx.Request(p.member(), request)
		} else if p.session == 0 {
			ctx.Request(p.member(), &raft.OpenSession{})
		}
	case *raft.Applied:
		if m.Index >= p.next { // the last messages of the former member may be late
			p.next = m.Index + 1
			fmt.Printf("%d %.20s %x\n", m.Index, m.Command, sha256.Sum256(m.Command))
		}
		if m.Number%512 == 0 {
			ctx.Request(p.member(), &raft.GrantCredit{UpTo: m.Number + 1024})
		}
	}
}

func (p *participant) connect(ctx actor.Context) {
	ctx.Watch(p.member())
	ctx.Request(p.member(), &raft.Subscribe{FromIndex: p.next})
	if p.session == 0 {
		ctx.Request(p.member(), &raft.OpenSession{})
	}
	for _, request := range p.unanswered {
		ctx.Request(p.member(), request)
	}
}

// propose sends all missing commands at once. Each starts with the process and its number.
func (p *participant) propose(ctx actor.Context) {
	for p.session != 0 && p.proposed < p.total {
		p.proposed++
		size := 20_000 - int(p.proposed%10)*1000
		request := &raft.Propose{
			Command: fmt.Appendf(nil, "%-*s", size, fmt.Sprint(os.Getpid(), " ", p.proposed)),
			Session: p.session, Sequence: p.proposed, Tag: p.proposed,
		}
		p.unanswered[p.proposed] = request
		ctx.Request(p.member(), request)
	}
}
