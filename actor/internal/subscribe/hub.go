package subscribe

import (
	"cmp"
	"container/list"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/childactor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Hub sends applied commands to subscribers. It is an actor, so that subscribers do not delay the
// state machine. Their requests are handled on the senders' goroutines.
//
// The hub reads the log one chunk at a time, for the subscription that has waited longest, and
// sends the chunk to all subscriptions whose next index is in it. The hub thus holds only one chunk
// in memory, and the messages that wait at a subscriber are limited by its credit.
type Hub struct {
	groupID        func() uint64
	now            func() hooks.Moment
	system         *actor.ActorSystem
	stats          *stats.Member
	member, self   *actor.PID // the raft actor and this one
	subscribersMax int

	// Applied is the last applied index, or the index of the snapshot from which the state machine
	// starts. Written by the applier.
	Applied atomic.Uint64
	// Awaited is the index of the LogRequest that waits for the state machine, or zero. Written by
	// the raft actor.
	Awaited atomic.Uint64
	// Count is the number of subscriptions.
	Count atomic.Int64
	// results is nil unless the state machine keeps its results. Written by the applier.
	results atomic.Pointer[hooks.Results]
	// lastProbe is the tick of the last probeSubscribers. Owned by the raft actor.
	lastProbe int64

	mu sync.Mutex
	// Guarded by mu, as are the subscriptions.

	subscriptions map[subscriberKey]*subscription
	// ready are the subscriptions with credit. The one that has waited longest comes first.
	ready list.List
	// requested is the index from which the log is being read, or zero. The raft actor reads the
	// log as soon as the index is applied.
	requested node.Index
	started   uint64 // counts subscriptions
	open      bool   // the member runs
	chunk     chunk  // reused
	// exclusion is the reason why the member may not serve subscriptions, for example because it was
	// removed from the group, or "".
	exclusion string
	// isOutvoted is the argument of the last SetOutvoted.
	isOutvoted bool
	// catchUp is the argument of the last SetCatchUp. seeking lists the subscriptions that are still
	// looking for their first command, which depends on catchUp (start.go).
	catchUp CatchUp
	seeking []*subscription
}

// subscriberKey identifies a subscriber.
type subscriberKey struct{ address, id string }

// keyOf returns the key of a subscriber. The key of a local subscriber omits the address, because
// several addresses may denote this system.
func (h *Hub) keyOf(pid *actor.PID) subscriberKey {
	if pid == nil || delivery.IsLocal(h.system, pid) {
		return subscriberKey{id: pid.GetId()}
	}
	return subscriberKey{pid.Address, pid.Id}
}

// probeSubscribers makes the hub watch the subscribers in other systems again, because a Terminated
// may have been lost.
type probeSubscribers struct{}

func (probeSubscribers) IgnoreDeadLetterLogging() {}

// commandsPassed reports how many bytes of a subscription's commands have been passed to the
// connection so far.
type commandsPassed struct {
	subscription *subscription
	bytes        uint64
}

func (*commandsPassed) IgnoreDeadLetterLogging() {}

const (
	// ReplayBytesMax limits the size of a chunk.
	ReplayBytesMax = 1 << 20
	// ChunkMessagesMax limits the messages that the hub sends for one chunk. The subscribers that were
	// left out are served first from the next chunk.
	ChunkMessagesMax = 1 << 14
)

// Config contains what a hub needs from its member.
type Config struct {
	// GroupID returns Status.GroupId. It is safe for concurrent use.
	GroupID func() uint64
	// Now returns the current moment. It is safe for concurrent use.
	Now func() hooks.Moment
	// CatchUp is the member's initial progress, which applies until the first SetCatchUp.
	CatchUp CatchUp

	System         *actor.ActorSystem
	Member         *actor.PID // the raft actor
	Stats          *stats.Member
	SubscribersMax int
	// Applied is the index of the snapshot from which the state machine starts.
	Applied node.Index
}

// Start opens the hub, and calls spawn to start its actor.
func (h *Hub) Start(cfg Config, spawn func(actor.Producer) *actor.PID) {
	h.groupID, h.now, h.catchUp = cfg.GroupID, cfg.Now, cfg.CatchUp
	h.system, h.stats, h.member = cfg.System, cfg.Stats, cfg.Member
	h.subscribersMax, h.open = cfg.SubscribersMax, true
	h.subscriptions = map[subscriberKey]*subscription{}
	h.Applied.Store(uint64(cfg.Applied))
	h.self = spawn(func() actor.Actor { return h })
}

// GroupID returns the id that the messages carry. It is safe for concurrent use.
func (h *Hub) GroupID() uint64 { return h.groupID() }

// setReady makes a subscription wait for commands, if it has credit. The caller holds mu.
func (h *Hub) setReady(s *subscription) {
	if s.ready == nil && !s.isOutOfCredit() && !s.isFetching && !h.awaitsLeader(s) {
		s.ready = h.ready.PushBack(s)
		// readMore may visit all subscriptions, so skip it if the open request serves this one.
		if h.requested == 0 || s.next < h.requested || h.exclusion != "" {
			h.readMore()
		}
	}
}

func (h *Hub) setUnready(s *subscription) {
	if s.ready != nil {
		h.ready.Remove(s.ready)
		s.ready = nil
	}
}

// readMore reads the log for the subscription that has waited longest for an applied entry. If
// there is none, it reads the next entry as soon as that is applied. The caller holds mu.
func (h *Hub) readMore() {
	applied := node.Index(h.Applied.Load())
	h.endIfExcluded(applied)
	if h.ready.Len() == 0 || h.requested != 0 && h.requested <= applied {
		return // no subscription has credit, or a chunk is being read
	}
	next := applied + 1
	for e := h.ready.Front(); e != nil && next > applied; e = e.Next() {
		s := e.Value.(*subscription)
		next = min(next, s.next)
		if h.readsResults(s) {
			next = max(next, applied)
		}
	}
	if next != h.requested {
		h.requested = next
		delivery.Post(h.system, h.member, &LogRequest{next})
	}
}

// SetExclusion records why the member may no longer serve subscriptions. Each subscription then
// ends once it has received all applied commands, because no more will come. An empty reason lets
// the subscriptions continue.
func (h *Hub) SetExclusion(reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.exclusion = reason
	h.readMore()
}

// endIfExcluded ends the subscriptions that have received all applied commands, if SetExclusion has
// set a reason. The caller holds mu.
func (h *Hub) endIfExcluded(applied node.Index) {
	for e := h.ready.Front(); e != nil && h.exclusion != ""; {
		s := e.Value.(*subscription)
		if e = e.Next(); s.next > applied {
			h.end(s, h.stopped(s))
		}
	}
}

// stopped returns the last message for a subscription that has to continue at a different member.
// The caller holds mu.
func (h *Hub) stopped(s *subscription) *raftpb.SubscriptionEnded {
	end := request.EndOf(raftpb.SubscriptionEnded_STOPPED, s.next)
	end.Detail = h.exclusion
	return end
}

// remove ends a subscription without a message. The caller holds mu.
func (h *Hub) remove(s *subscription) {
	if process, exists := s.resolveProcess(); exists && s.isWatched() {
		process.SendSystemMessage(s.subscriber, &actor.Unwatch{Watcher: h.self})
	}
	s.reply(request.EndOf(raftpb.SubscriptionEnded_UNSUBSCRIBED, s.next))
	delete(h.subscriptions, h.keyOf(s.subscriber))
	h.Count.Add(-1)
	if s.results != nil {
		s.results.Close()
	}
	s.call = nil // the next SetCatchUp then removes it from h.seeking
	s.endRenewals()
	h.setUnready(s)
}

// end removes a subscription, and sends the index from which to resume. The caller holds mu.
func (h *Hub) end(s *subscription, last *raftpb.SubscriptionEnded) {
	process, exists := s.resolveProcess()
	s.reply(proto.CloneOf(last))
	h.remove(s)
	if exists {
		s.send(process, last)
	}
}

// Receive handles chunks of the log, and the end of subscribers.
func (h *Hub) Receive(ctx actor.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch m := ctx.Message().(type) {
	case *LogChunk:
		if m.From == h.requested {
			h.requested = 0
		}
		if err := h.publish(m); err != nil {
			childactor.Fail(ctx, h.member, err)
			return
		}
		h.readMore()
	case *commandsPassed:
		if s := m.subscription; h.subscriptions[h.keyOf(s.subscriber)] == s {
			s.passedBytes = m.bytes
			h.setReady(s)
		}
	case *resultsFetched:
		h.onFetched(m)
	case probeSubscribers:
		for _, s := range h.inOrder() {
			if process, exists := s.resolveProcess(); exists && !s.isLocal {
				process.SendSystemMessage(s.subscriber, &actor.Watch{Watcher: h.self})
			}
		}
	case *actor.Terminated:
		h.removeTerminated(m)
	case *actor.Stopping:
		h.open = false
		for _, s := range h.inOrder() {
			h.end(s, h.stopped(s))
		}
	}
}

// removeTerminated removes a subscriber, unless a new actor of the same name has subscribed since.
// A subscriber that has only lost its connection is notified that its subscription has ended, as
// soon as remoting reconnects. The caller holds mu.
func (h *Hub) removeTerminated(m *actor.Terminated) {
	s := h.subscriptions[h.keyOf(m.Who)]
	if s == nil {
		return
	}
	process, exists := s.resolveProcess()
	if exists && s.process != nil {
		return
	}
	if m.Why == actor.TerminatedReason_AddressTerminated && delivery.IsRemoting(process) {
		end := s.disconnected()
		s.reply(end)
		delivery.SendUntilConnected(h.system, s.subscriber, process, end, func() bool {
			h.mu.Lock()
			defer h.mu.Unlock()
			return h.subscriptions[h.keyOf(s.subscriber)] == nil
		})
	}
	h.remove(s)
}

// inOrder returns the subscriptions in the order of their start. The caller holds mu.
func (h *Hub) inOrder() []*subscription {
	byOrder := func(a, b *subscription) int { return cmp.Compare(a.order, b.order) }
	return slices.SortedFunc(maps.Values(h.subscriptions), byOrder)
}

// onCompacted ends the subscriptions that may lack a command before the first index in the log.
// The caller holds mu.
func (h *Hub) onCompacted(first node.Index, gap Gap) {
	for _, s := range h.inOrder() {
		if s.next >= first || h.readsResults(s) || s.isFetching || h.awaitsLeader(s) {
			continue
		}
		if process, exists := s.resolveProcess(); exists && gap.covers(s.next, first) {
			if s.next = first; !s.isSeeking() {
				s.start(process)
			}
		} else if s.withResults {
			h.end(s, h.resultMissing(s))
		} else {
			h.end(s, request.EndOf(raftpb.SubscriptionEnded_SNAPSHOT, first))
		}
	}
}

// publish sends a chunk to the subscriptions whose next index is in it. They then move to the back
// of the queue. The caller holds mu.
func (h *Hub) publish(m *LogChunk) error {
	if m.First > 0 {
		h.onCompacted(m.First, m.Gap)
	}
	if err := h.chunk.fill(m); err != nil {
		return err
	}
	h.chunk.group = h.groupID()
	defer h.chunk.clear()
	left := ChunkMessagesMax
	for e, rest := h.ready.Front(), h.ready.Len(); rest > 0 && left > 0; rest-- {
		s := e.Value.(*subscription)
		e = e.Next()
		if s.isSeeking() && h.chunk.contains(s.next) {
			h.seekInChunk(s)
		}
		if !h.readsResults(s) {
			if !h.chunk.contains(s.next) {
				continue
			}
			if s.withResults && !h.skipToResults(s) {
				h.end(s, h.resultMissing(s))
				continue
			}
		}
		process, exists := s.resolveProcess()
		if !exists {
			h.remove(s)
			continue
		}
		before := s.sentBytes
		if s.withResults {
			left -= h.publishResults(s, process, h.chunk.hi-1, left)
		} else {
			left -= s.publish(process, &h.chunk, left)
		}
		if !s.isLocal && s.sentBytes/ReplayBytesMax != before/ReplayBytesMax {
			passed := &commandsPassed{s, s.sentBytes}
			delivery.AfterSent(h.system, s.subscriber, process, func() {
				delivery.Post(h.system, h.self, passed)
			})
		}
		h.renewWhenHandled(s, process)
		if s.isOutOfCredit() || s.isFetching {
			h.setUnready(s)
		} else {
			h.ready.MoveToBack(s.ready)
		}
	}
	return nil
}

// Tick probes the subscribers once in an interval of ticks. The raft actor calls it.
func (h *Hub) Tick(clock int64, interval int) {
	if clock-h.lastProbe >= int64(interval) {
		h.lastProbe = clock
		if h.Count.Load() > 0 {
			delivery.Post(h.system, h.self, probeSubscribers{})
		}
	}
}

// Post sends a part of the log to the hub's actor.
func (h *Hub) Post(m *LogChunk) { delivery.Post(h.system, h.self, m) }
