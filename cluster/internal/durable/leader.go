package durable

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

type leadership = raftactor.Leadership[[]byte, raft.Result]

// A partitionLeader runs the grains of a partition, for one epoch.
type partitionLeader struct {
	service    *Service
	partition  int
	epoch      uint64
	table      *store.Table
	leadership *leadership
	client     *raft.Client
	clock      clock
	// running is canceled when the leader stops.
	running context.Context
	// caller is the sender that grains see in a call. Each turn uses a copy whose RequestId is the
	// turn's number.
	caller    *actor.PID
	suspicion suspicion

	mu      sync.Mutex // guards the fields below, and the grains
	pending *store.Pending
	// grains contains the grains that have an activation or waiting work.
	grains map[store.Name]*grain
	// turns contains the running turns, by number.
	turns    map[uint32]*turn
	lastTurn uint32
	// callbacks counts the pending callbacks of replicated values, by the turn that requested them.
	callbacks map[*turn]int
	// calls contains the waiting and running calls.
	calls            map[store.CallKey]*call
	acknowledgements acknowledgements
	queue            queue
	outboxes         []outbox
	lanes            lanes
	residents        residents
	// handover is nil unless the leader prepares a handover.
	handover *handover
	// memories contains the latest report of each process that is short of space, by address.
	memories     map[string]memory
	failedStarts map[store.Name]failedStart
	commitTime   estimate
	// scannedAt is the time of the last search for vacant grains.
	scannedAt time.Time
	// turnCount includes discardedCount.
	turnCount, discardedCount int64
}

// lead creates and runs the leader of a partition, and returns the reason why it stopped.
func (s *Service) lead(partition int, t *store.Table, client *raft.Client, l *leadership) error {
	slot, sent := &s.slots[partition], time.Now()
	slot.isHandingOver.Store(false) // if the Propose below succeeds, no transfer is running
	begun, err := l.Propose(l.Context(), store.BeginCommand())
	if err != nil {
		return err
	}
	epoch, now := store.ParseResult(begun.Data)
	ctx, stop := context.WithCancel(l.Context())
	pl := &partitionLeader{
		service: s, partition: partition, epoch: epoch, table: t,
		leadership: l, client: client, running: ctx, pending: store.NewPending(t),
		grains: map[store.Name]*grain{}, turns: map[uint32]*turn{},
		calls: map[store.CallKey]*call{},
		lanes: lanes{byKind: map[string]*lane{}}, memories: map[string]memory{},
		failedStarts: map[store.Name]failedStart{}, callbacks: map[*turn]int{},
		scannedAt: time.Now(),
	}
	pl.clock.setAfter(now, sent)
	registry := s.system.ProcessRegistry
	pl.caller, _ = registry.Add(receiver(pl.onResponse), s.newID())
	defer registry.Remove(pl.caller)
	defer s.isolation.forget(pl)
	defer pl.stopGrains()
	defer stop()
	defer context.AfterFunc(t.Intact(), stop)()
	if err := pl.reviewCrashes(ctx); err != nil {
		return err
	}
	pl.finishDeletions()
	pl.openOutboxes()

	pl.publish(slot)
	defer slot.notify()
	defer slot.leader.CompareAndSwap(pl, nil)
	slot.notify()
	return pl.commitBatches(ctx)
}

// stopGrains stops all activations. It leaves the waiting calls unanswered: their callers retry
// them at the next leader.
func (pl *partitionLeader) stopGrains() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	pl.endHandover()
	pl.dropWaiting()
	for _, g := range pl.grains {
		if g.pause != nil {
			g.pause.Stop()
		}
		if g.activation != nil {
			pl.discharge(g.activation)
		}
		if g.activation != nil && g.activation.hasStarted {
			g.activation.mailbox.PostSystemMessage(&actor.Stop{})
		}
	}
}

// A requester identifies the sender and the attempt to which a reply goes.
type requester struct {
	pid     *actor.PID
	attempt uint64
}

func (pl *partitionLeader) handle(request *wire.Request, from *actor.MessageEnvelope) {
	by := requester{from.Sender, request.Attempt}
	pl.mu.Lock()
	defer pl.mu.Unlock()
	switch body := request.Body.(type) {
	case *wire.Request_Call:
		pl.onCall(body.Call, from.Header, by)
	case *wire.Request_Acknowledgement:
		pl.onAcknowledgement(body.Acknowledgement)
	case *wire.Request_Mail:
		pl.onMail(body.Mail, by)
	case *wire.Request_Drop:
		pl.onDrop(body.Drop, by)
	case *wire.Request_Skip:
		pl.onSkip(body.Skip, by)
	case *wire.Request_List:
		pl.onList(body.List, by)
	case *wire.Request_GetUsage: // answered at once, even if commits are stuck
		pl.service.root.Send(by.pid,
			&wire.Reply{Attempt: by.attempt, Outcome: outcomeOf(pl.usage()), IsFinal: true})
	case *wire.Request_Memory:
		pl.onMemory(body.Memory)
	default:
		pl.reply(by, &wire.Outcome{Failure: fmt.Sprintf("the leader of partition %d does not know "+
			"this request: upgrade its program", pl.partition)}, false)
	}
}

// reply answers after the commit of all writes so far. The caller holds mu.
func (pl *partitionLeader) reply(to requester, outcome *wire.Outcome, isFinal bool) {
	pl.sendAfterCommit(to, &wire.Reply{Outcome: outcome, IsFinal: isFinal})
}

func (pl *partitionLeader) sendAfterCommit(to requester, reply *wire.Reply) {
	pl.pending.AfterCommit(func() {
		reply.Attempt, reply.Time = to.attempt, pl.clock.now()
		pl.service.root.Send(to.pid, reply)
	})
}

// refuse rejects one attempt at once. That needs no commit, because a rejection promises nothing
// about other attempts.
func (pl *partitionLeader) refuse(to requester, why wire.Reply_Refusal) {
	pl.service.root.Send(to.pid,
		&wire.Reply{Attempt: to.attempt, Time: pl.clock.now(), Refusal: why})
}
