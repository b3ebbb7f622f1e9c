package actortest

import (
	"fmt"

	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Ask sends a request whose replies come to the inbox.
func (f *Fixture) Ask(id node.ID, request any) *Inbox {
	in := NewInbox(f.Home(id))
	f.Home(id).Root.RequestWithCustomSender(f.PIDs[id], request, in.PID)
	return in
}

// AskAsClient is Ask for a request that does not wait long for a leader, like those of a Client.
func (f *Fixture) AskAsClient(id node.ID, message any) *Inbox {
	f.Helper()
	in := NewInbox(f.Home(id))
	c, rejected := request.Decode(f.Home(id), message, in.PID)
	if rejected != nil {
		f.Fatal(rejected)
	}
	c.WaitsForLeader = false
	f.Home(id).Root.Send(f.PIDs[id], c)
	return in
}

// Propose sends a command of that text.
func (f *Fixture) Propose(id node.ID, command string) *Inbox {
	return f.Ask(id, &raftpb.Propose{Command: []byte(command)})
}

// Done asks, and waits for the reply, which is of type M.
func Done[M any](f *Fixture, id node.ID, request any) M {
	f.Helper()
	in := f.Ask(id, request)
	f.Until(fmt.Sprintf("a reply to %T", request), func() bool { return len(in.All()) > 0 })
	return Only[M](f, in)
}

// Apply has commands applied, one after the other.
func (f *Fixture) Apply(id node.ID, commands ...string) (last *raftpb.Proposed) {
	f.Helper()
	for _, c := range commands {
		last = Done[*raftpb.Proposed](f, id, &raftpb.Propose{Command: []byte(c)})
	}
	return last
}

// ApplyMany has that many commands applied, and waits for all members.
func (f *Fixture) ApplyMany(id node.ID, count int) {
	f.Helper()
	var all []*Inbox
	for i := range count {
		all = append(all, f.Propose(id, fmt.Sprintf("many-%d", i)))
	}
	f.Settle()
	for _, in := range all {
		Only[*raftpb.Proposed](f, in)
	}
}

// Only is the one message that the inbox has got, of type M.
func Only[M any](f *Fixture, in *Inbox) M {
	f.Helper()
	got := in.All()
	var want M
	if len(got) != 1 {
		f.Fatalf("got %d replies %v, want one %T", len(got), got, want)
	}
	m, ok := got[0].(M)
	if !ok {
		f.Fatalf("got %T{%v}, want %T", got[0], got[0], want)
	}
	return m
}

// NoReply fails if there is a reply.
func (f *Fixture) NoReply(in *Inbox) {
	f.Helper()
	if got := in.All(); len(got) > 0 {
		f.Fatalf("got %T{%v} already, want no reply yet", got[0], got[0])
	}
}

// Rejected wants the one reply to be a Rejected of that code and outcome.
func (f *Fixture) Rejected(in *Inbox, code raftpb.Code, outcome raftpb.Outcome) *raftpb.Rejected {
	f.Helper()
	r := Only[*raftpb.Rejected](f, in)
	if r.Code != code || r.Outcome != outcome {
		f.Fatalf("got %v, want %v, %v", r, code, outcome)
	}
	if r.Detail == "" {
		f.Fatalf("got %v, want a detail that says what can be done", r)
	}
	return r
}
