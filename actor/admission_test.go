package raft

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/request"
)

// Each kind of request has a limit of its own, so that reads for an index that does not come do not stop all writes.
func TestWaitingReadsDoNotKeepProposalsOut(t *testing.T) {
	f, _, _ := spawnMembers(t, func(c *Config) { c.PendingMax = 10 }, 1)
	for range 20 {
		f.ask(1, &Query{Consistency: Consistency_LOCAL, MinIndex: 1000, TimeoutMs: request.TimeoutMax.Milliseconds()})
	}
	f.pass(2)
	f.apply(1, "a write")
}

// Reads of an index after the log leave room for others, in number and bytes, and end soon.
func TestEarlyReadsLeaveRoomForOthers(t *testing.T) {
	for _, size := range []int{0, 1 << 18} {
		f, _, _ := spawnMembers(t, func(c *Config) {
			c.PendingMax, c.PendingBytesMax = 10, 2<<20
		}, 1)
		early := &Query{
			Payload: make([]byte, size), Consistency: Consistency_LOCAL, MinIndex: 1000,
			TimeoutMs: request.TimeoutMax.Milliseconds(),
		}
		first := f.ask(1, early)
		for range 20 {
			f.system.Root.Send(f.pids[1], early)
		}
		f.settle()
		done[*Answer](f, 1, &Query{Payload: early.Payload, Consistency: Consistency_LOCAL})
		f.pass(int(6 * time.Second / step))
		f.rejected(first, Code_DEADLINE, Outcome_NOT_APPLIED)
	}
}

func TestARequestWithoutASenderEndsSoon(t *testing.T) {
	f, _, _ := spawnMembers(t, func(*Config) {}, 1)
	f.held[Name("g", 1)+"/applier"] = true
	defer clear(f.held)
	c := &request.Request{Kind: request.Query, Timeout: request.TimeoutMax}
	f.system.Root.Send(f.pids[1], c)
	f.pass(int(6 * time.Second / step))
	if !c.Answered.Load() {
		t.Error("the request still waits")
	}
}

func TestAMinIndexFarBeyondTheLogIsRejected(t *testing.T) {
	f, _, _ := spawnMembers(t, func(*Config) {}, 1)
	in := f.ask(1, &Query{Consistency: Consistency_LOCAL, MinIndex: 1 << 40})
	f.settle()
	f.rejected(in, Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED)
}

// A member that has rejected all proposals for longer than a request waits is not ready. It is ready again when it
// accepts one, or when it has not been asked for as long.
func TestAMemberThatRejectsEverythingIsNotReady(t *testing.T) {
	f, _, _ := spawnMembers(t, func(c *Config) { c.PendingMax = 5 }, 1)
	isOverloaded := func() bool {
		for _, p := range f.status(1).Problems {
			if p.Kind == Problem_OVERLOADED {
				return true
			}
		}
		return false
	}
	f.held[Name("g", 1)+"/applier"] = true
	for range 10 {
		f.propose(1, "x")
	}
	f.pass(2)
	if isOverloaded() {
		t.Error("the member is overloaded after two ticks")
	}
	for range 3 + (5*time.Second)/step {
		f.propose(1, "x")
		f.pass(1)
	}
	if !isOverloaded() {
		t.Error("the member does not report that it has rejected everything for long")
	}
	clear(f.held)
	f.settle()
	f.apply(1, "there is room")
	f.pass(1)
	if isOverloaded() {
		t.Error("the member is still overloaded although it has accepted a proposal")
	}
}

// A request without a sender must not vanish when it is rejected.
func TestRejectedRequestsWithoutASenderAreDeadLetters(t *testing.T) {
	f, _, _ := spawnMembers(t, func(c *Config) { c.PendingMax, c.RequestsMax, c.CommandBytesMax = 5, 20, 100 }, 1)
	var letters []string
	f.system.EventStream.Subscribe(func(event any) {
		if e, ok := event.(*actor.DeadLetterEvent); ok && e.PID.Equal(f.pids[1]) {
			letters = append(letters, string(e.Message.(*Propose).Command))
		}
	})
	f.held[Name("g", 1)+"/applier"] = true
	for i := range 30 {
		f.system.Root.Send(f.pids[1], &Propose{Command: fmt.Append(nil, i)})
	}
	f.settle()
	if len(letters) != 25 {
		t.Errorf("%d dead letters, want 10 for which the mailbox had no room, and 15 others: %q", len(letters), letters)
	}
	f.system.Root.Send(f.pids[1], &Propose{Command: []byte("invalid"), Sequence: 7})
	f.system.Root.Send(f.pids[1], &Propose{Command: make([]byte, 1000)})
	f.settle()
	if n := len(letters); n != 27 || letters[25] != "invalid" || len(letters[26]) != 1000 {
		t.Errorf("%d dead letters, want 27", n)
	}
}
