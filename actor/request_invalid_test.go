package raft

import (
	"slices"
	"testing"
	"time"
)

// nilRequests are requests that only a program in the same process can make.
func nilRequests() []any {
	return []any{
		(*Propose)(nil), (*OpenSession)(nil), (*Query)(nil), (*AwaitReady)(nil), (*Subscribe)(nil), (*GrantCredit)(nil),
		(*Unsubscribe)(nil), (*ChangeMembers)(nil), (*TransferLeadership)(nil), (*TakeSnapshot)(nil), (*GetStatus)(nil),
		(*Proposed)(nil), (*time.Time)(nil), nil,
	}
}

func TestANilRequestIsInvalid(t *testing.T) {
	f := newFixture(t, 1)
	pid, err := Spawn(f.system.Root, f.config(1), newJournal)
	if err != nil {
		t.Fatal(err)
	}
	f.pids[1] = pid
	want := func(when string, codes ...Code) {
		t.Helper()
		for _, request := range nilRequests() {
			in := f.ask(1, request)
			f.settle()
			replies := in.all()
			if len(replies) != 1 {
				t.Errorf("%s: %T has %d replies, want 1", when, request, len(replies))
				continue
			}
			if r, ok := replies[0].(*Rejected); !ok || r.Outcome != Outcome_NOT_APPLIED || !slices.Contains(codes, r.Code) {
				t.Errorf("%s: %T is answered with %T{%v}, want %v", when, request, replies[0], replies[0], codes)
			}
		}
	}
	f.held[pid.Id] = true
	early := make([]*inbox, 0, len(nilRequests()))
	for _, request := range nilRequests() {
		early = append(early, f.ask(1, request))
	}
	clear(f.held)
	f.settle()
	for _, in := range early {
		f.rejected(in, Code_INVALID, Outcome_NOT_APPLIED)
	}
	f.elect()
	want("at work", Code_INVALID)
	f.hold(1, "/applier")
	f.system.Root.Stop(pid)
	f.run()
	want("stopping", Code_INVALID)
	clear(f.held)
	f.settle()
	if failed := events[*Failed](f); len(failed) > 0 {
		t.Errorf("got %v", failed[0])
	}
}

func TestANilRequestToAMemberThatIsFull(t *testing.T) {
	f := newFixture(t, 1)
	f.configure = func(c *Config) { c.RequestsMax, c.PendingMax = 1, 1 }
	f.spawnFounders()
	f.elect()
	f.hold(1, "")
	f.propose(1, "it fills the queue")
	for _, request := range nilRequests() {
		f.ask(1, request) // must not panic here
	}
	clear(f.held)
	f.settle()
	f.apply(1, "a")
}

func TestInvalid(t *testing.T) {
	f, leader := newGroup(t)
	for name, request := range map[string]any{
		"a change that names none": &ChangeMembers{},
		"an unknown consistency":   &Query{Consistency: 77},
		"an unknown request":       &Proposed{},
		"no message of ours":       "unknown",
	} {
		in := f.ask(leader, request)
		f.settle()
		if len(in.all()) == 0 {
			t.Errorf("%s: no reply", name)
			continue
		}
		f.rejected(in, Code_INVALID, Outcome_NOT_APPLIED)
	}
	f.apply(leader, "it goes on")
}
