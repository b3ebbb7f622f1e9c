package raft

import (
	"testing"
	"time"
)

func TestALeaderWhoseMachineHangsHandsOver(t *testing.T) {
	f, leader := newGroup(t)
	f.held[Name("g", leader)+"/applier"] = true
	f.propose(leader, "a")
	f.pass(int(1200 * time.Millisecond / step))
	if s := f.status(leader); s.Role == Status_LEADER || s.UnfitReason != causeMachineStalled {
		t.Fatalf("got %v, want a follower with the cause", s)
	}
	f.apply(f.leader(), "b")
	clear(f.held)
	f.pass(5)
	if got := f.status(leader).UnfitReason; got != stall.cause() {
		t.Errorf("got the cause %q, want %q", got, stall.cause())
	}
	f.pass(int(5 * time.Second / step))
	if got := f.status(leader).UnfitReason; got != "" {
		t.Errorf("got the cause %q, want none", got)
	}
}

func TestASpawnedMemberLeadsByItsPriority(t *testing.T) {
	f := newFixture(t, 1, 2, 3)
	f.configure = func(c *Config) { c.Priority = []int{NeverLeads, 7, 3}[c.ID-1] }
	f.spawnFounders()
	f.elect()
	f.pass(10)
	if got := f.leader(); got != 2 {
		t.Errorf("got the leader %d, want 2", got)
	}
}

// The ticks of a suspension, or of a shortage of CPU, arrive together.
func TestLostTimeStallsNoMember(t *testing.T) {
	f, leader := newGroup(t)
	f.held[Name("g", leader)+"/applier"] = true
	f.propose(leader, "a")
	f.settle()
	f.clock.Advance(time.Minute)
	f.settle()
	if s := f.status(leader); s.Role != Status_LEADER || s.UnfitReason != "" {
		t.Errorf("got %v, want a fit leader", s)
	}
}
