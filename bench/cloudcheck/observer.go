package main

import (
	"bytes"
	"fmt"
	"log/slog"
	"regexp"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
)

// An observation is something that has happened in a process.
type observation struct {
	Kind kind
	Text string
}

// A kind of observation is named as in a verdict.
type kind string

const (
	failedCall kind = "failed calls"
	warning    kind = "warnings"
	// protoActorWarning is a record of Proto.Actor, which logs some whenever a process stops.
	protoActorWarning kind = "warnings of Proto.Actor"
	// lateGossip is the record of Proto.Cluster that its gossip has timed out.
	lateGossip kind = "timeouts of gossip"
	// leaderLost means that a member has given up on its leader, or a leader on its quorum.
	leaderLost    kind = "lost leaders"
	leaderChanged kind = "new leaders"

	// These are no findings. snapshotSaved has the member's name as its text.
	snapshotSaved kind = "snapshots"
	info          kind = "other records"
)

// An observer turns the log records and the events of one process into observations.
type observer struct {
	process string
	report  func(observation)
	// logger is for raftactor.
	logger hclog.Logger
	// isStopping is set before a graceful stop, in which each member gives up its leader.
	isStopping atomic.Bool

	mu    sync.Mutex
	terms map[string]raft.Term // of each group's last leader; guarded by mu
}

func newObserver(process string, report func(observation)) *observer {
	o := &observer{process: process, report: report, terms: map[string]raft.Term{}}
	o.logger = hclog.New(&hclog.LoggerOptions{Output: recordWriter{o, warning}})
	return o
}

// newSystem returns an actor system that the observer watches.
func (o *observer) newSystem() *actor.ActorSystem {
	handler := slog.NewTextHandler(recordWriter{o, protoActorWarning},
		&slog.HandlerOptions{Level: slog.LevelWarn})
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(handler)
	}))
	system.EventStream.Subscribe(o.onEvent)
	return system
}

func (o *observer) observe(k kind, text string) {
	o.report(observation{k, o.process + ": " + text})
}

func (o *observer) onEvent(event any) {
	switch e := event.(type) {
	case *raft.SnapshotSaved:
		o.observe(snapshotSaved, e.Group)
	case *raft.Removed: // the member may now give up its leader
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.terms, e.Group)
	case *raft.LeaderChanged:
		o.onLeaderChanged(e)
	}
}

// onLeaderChanged tells a handover from the loss of a leader. In a handover, a member follows its
// leader until it learns of the next term.
func (o *observer) onLeaderChanged(e *raft.LeaderChanged) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case e.Leader != 0:
		o.terms[e.Group] = e.Term
		if e.Leader == e.Member { // so that each change counts once
			o.observe(leaderChanged, fmt.Sprintf("%+v", *e))
		}
	case e.Term == o.terms[e.Group] && !o.isStopping.Load():
		o.observe(leaderLost, fmt.Sprintf("%+v", *e))
	}
}

var gossipTimeout = regexp.MustCompile(`"sendGossipForMember failed".*"future: timeout"`)

// A recordWriter takes one log record in each write.
type recordWriter struct {
	observer *observer
	kind     kind
}

// LevelWrite implements [hclog.LevelWriter].
func (w recordWriter) LevelWrite(level hclog.Level, record []byte) (int, error) {
	if level < hclog.Warn {
		w.kind = info
	}
	return w.Write(record)
}

func (w recordWriter) Write(record []byte) (int, error) {
	if w.kind == protoActorWarning && gossipTimeout.Match(record) {
		w.kind = lateGossip
	}
	w.observer.observe(w.kind, string(bytes.TrimSpace(record)))
	return len(record), nil
}
