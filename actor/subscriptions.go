package raft

import (
	"cmp"
	"container/list"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

const (
	// creditDefault is the credit of a Subscribe without one.
	creditDefault = 1024
	// queuedBytesMax limits the commands that wait for the connection to a subscriber in another
	// system, before the last one.
	queuedBytesMax = 4 << 20
)

// A subscription is a subscriber's position in the log. The hub's mutex guards it.
type subscription struct {
	system     *actor.ActorSystem
	subscriber *actor.PID
	// process is the subscriber, if it is an actor of this system. A later one of the same name is
	// another subscriber.
	process *actor.ActorProcess
	isLocal bool   // it lives in this system
	order   uint64 // in which subscriptions began
	// ready is the element in the hub's list, or nil without credit.
	ready *list.Element

	// granted limits the number of messages, and grantedBytes their size before the last one.
	granted, grantedBytes uint64
	// number counts the messages, and sentBytes is their size.
	number, sentBytes uint64
	// passedBytes have been passed to the connection, if the subscriber is in another system.
	passedBytes uint64
	// oversized is the last command that remoting does not carry by default, or nil.
	oversized *oversizedCommand

	// next is the first index that was not sent, and previous that of the last command.
	next, previous Index
	first          Index // the index from which the subscription started
	started        bool  // SubscriptionStarted was sent
	// requester is the sender of the Subscribe until it has a reply, if it is another actor.
	requester *actor.PID
}

// An oversizedCommand is sent nevertheless, because the subscriber may have raised gRPC's limit.
type oversizedCommand struct {
	index Index
	bytes int
	sent  time.Time
}

// resolveProcess finds the subscriber. It does not exist if another process has its name.
func (s *subscription) resolveProcess() (process actor.Process, exists bool) {
	process, exists = s.system.ProcessRegistry.Get(s.subscriber)
	if s.process != nil && exists {
		found, _ := process.(*actor.ActorProcess)
		exists = found == s.process
	}
	return process, exists
}

// isWatched reports whether the hub watches the subscriber. A local process that is no actor, such
// as a future, would receive the Watch as a message.
func (s *subscription) isWatched() bool { return s.process != nil || !s.isLocal }

// isFuture reports whether the subscriber is a future, which ends with its first message.
func (s *subscription) isFuture() bool {
	return s.process == nil && strings.HasPrefix(s.subscriber.Id, "future$")
}

// grant raises the credit.
func (s *subscription) grant(upTo, upToBytes uint64) {
	s.granted, s.grantedBytes = max(s.granted, upTo), max(s.grantedBytes, upToBytes)
}

// isOutOfCredit reports whether the subscription has no credit left.
func (s *subscription) isOutOfCredit() bool {
	return s.number >= s.granted || s.sentBytes >= s.grantedBytes ||
		!s.isLocal && s.sentBytes-s.passedBytes >= queuedBytesMax
}

func (s *subscription) send(process actor.Process, message any) {
	async.SendToSubscriber(s.system, s.subscriber, process, message)
	s.reply(message)
}

// reply replies to the sender of the Subscribe once.
func (s *subscription) reply(message any) {
	async.Send(s.system, s.requester, message)
	s.requester = nil
}

// start sends SubscriptionStarted once.
func (s *subscription) start(process actor.Process) {
	if !s.started {
		s.started = true
		s.send(process, &SubscriptionStarted{PreviousIndex: uint64(s.previous)})
	}
}

// publish sends the commands of a chunk that the subscriber lacks, within its credit, and at most
// countMax. It returns their number.
func (s *subscription) publish(process actor.Process, c *chunk, countMax int) int {
	s.start(process)
	first, number := c.search(s.next), s.number
	end := first
	for ; end < len(c.commands) && end-first < countMax && !s.isOutOfCredit(); end++ {
		s.number++
		s.sentBytes += (&Applied{Command: c.commands[end].Data}).CreditBytes()
	}
	messages := c.messages(first, end, s.previous, number)
	for k := range messages {
		m := &messages[k]
		s.send(process, m)
		if len(m.Command) > async.RemotingFrameBytesMax-1<<10 && s.oversizedNow() == nil {
			s.oversized = &oversizedCommand{Index(m.Index), len(m.Command), time.Now()}
		}
	}
	if end > first {
		s.previous = c.commands[end-1].Index
	}
	if s.next = c.hi; end < len(c.commands) {
		s.next = c.commands[end].Index
	}
	return end - first
}

// oversizedNow returns a command that may just have broken the connection, or nil.
func (s *subscription) oversizedNow() *oversizedCommand {
	if s.oversized == nil || time.Since(s.oversized.sent) > time.Minute {
		return nil
	}
	return s.oversized
}

// disconnected returns the last message after the loss of a connection. The member does not know
// which commands have arrived.
func (s *subscription) disconnected() *SubscriptionEnded {
	end := endOf(SubscriptionEnded_DISCONNECTED, s.first)
	if c := s.oversizedNow(); c != nil {
		end.Reason = SubscriptionEnded_TOO_LARGE
		end.Detail = fmt.Sprintf("command %d has %d bytes, more than the subscriber's remoting "+
			"accepts: raise grpc.MaxRecvMsgSize there, or use raftremote", c.index, c.bytes)
	}
	return end
}

// endOf returns the last message of a subscription.
func endOf(reason SubscriptionEnded_Reason, resume Index) *SubscriptionEnded {
	return &SubscriptionEnded{Reason: reason, ResumeIndex: uint64(resume)}
}

// A chunk has the commands in a part of the log, from lo up to, but without hi.
type chunk struct {
	lo, hi   Index
	commands []Command // aliases the log, whose data is immutable
	// copies has the data of the commands that were sent. All subscribers share it.
	copies [][]byte

	// copied are the last messages, from command first on. Subscribers with the same number share
	// them.
	copied []Applied
	first  int
}

// fill sets the commands of the entries. It returns an error if an entry is invalid.
func (c *chunk) fill(m *logChunk) error {
	c.lo, c.hi = m.entries[0].Index, m.entries[len(m.entries)-1].Index+1
	c.commands, c.copied = c.commands[:0], nil
	suppressed := m.suppressed
	for i := range m.entries {
		e := &m.entries[i]
		for len(suppressed) > 0 && suppressed[0] < e.Index {
			suppressed = suppressed[1:]
		}
		if e.Kind != node.EntryCommand || (len(suppressed) > 0 && suppressed[0] == e.Index) {
			continue
		}
		f, err := session.Decode(e.Data)
		if err != nil {
			return err
		}
		if f.Kind != session.KindOpenSession {
			c.commands = append(c.commands, Command{
				Index: e.Index, Term: e.Term,
				Time: timeOf(e.Time), Data: f.Data,
			})
		}
	}
	c.copies = append(c.copies[:0], make([][]byte, len(c.commands))...)
	return nil
}

// messages returns the commands from first up to, but without end, for subscribers with this number
// whose last command had index previous.
func (c *chunk) messages(first, end int, previous Index, number uint64) []Applied {
	count := end - first
	if count <= len(c.copied) && c.first == first && (count == 0 ||
		(c.copied[0].PreviousIndex == uint64(previous) && c.copied[0].Number == number+1)) {
		return c.copied[:count]
	}
	c.copied, c.first = make([]Applied, count), first
	size := 0
	for k := first; k < end; k++ {
		size += len(c.commands[k].Data) - len(c.copies[k])
	}
	data := make([]byte, 0, size) // the log keeps the originals
	for k := range c.copied {
		command, m := &c.commands[first+k], &c.copied[k]
		number++
		if from := len(data); c.copies[first+k] == nil {
			data = append(data, command.Data...)
			c.copies[first+k] = slices.Clip(data[from:])
		}
		m.Index, m.Term, m.Command = uint64(command.Index), uint64(command.Term), c.copies[first+k]
		m.TimeUnixNano = command.Time.UnixNano()
		m.PreviousIndex, m.Number = uint64(previous), number
		previous = command.Index
	}
	return c.copied
}

// clear drops the commands, and keeps the memory of the chunk.
func (c *chunk) clear() {
	clear(c.commands)
	clear(c.copies)
	c.copied = nil
}

func (c *chunk) contains(index Index) bool { return c.lo <= index && index < c.hi }

// search returns the first command at or after an index.
func (c *chunk) search(index Index) int {
	return sort.Search(len(c.commands), func(i int) bool { return c.commands[i].Index >= index })
}

// A subscriptionHub sends applied commands to subscribers. It is an actor, so that subscribers do
// not delay the machine. Their requests are handled on their own goroutines.
//
// The hub reads the log one chunk at a time, for the subscription that has waited longest, and
// sends the chunk to all subscriptions whose next index is in it. So it has one chunk in memory,
// and each subscriber has what its credit allows.
type subscriptionHub struct {
	system         *actor.ActorSystem
	stats          *memberStats
	member, self   *actor.PID // the raft actor and this one
	subscribersMax int

	// applied is the last applied index, or that of the snapshot from which the machine starts.
	// Written by the applier.
	applied atomic.Uint64
	// awaited is the index of the logRequest that waits for the machine, or zero. Written by the
	// raft actor.
	awaited atomic.Uint64
	// count is the number of subscriptions.
	count atomic.Int64
	// lastProbe is the tick of the last probeSubscribers. Owned by the raft actor.
	lastProbe int64

	mu sync.Mutex
	// Guarded by mu, as are the subscriptions.

	subscriptions map[subscriberKey]*subscription
	// ready are the subscriptions with credit. The one that has waited longest comes first.
	ready list.List
	// requested is the index from which the log is being read, or zero. The raft actor reads the
	// log as soon as the index is applied.
	requested Index
	started   uint64 // counts subscriptions
	open      bool   // the member runs
	chunk     chunk  // reused
}

// subscriberKey identifies a subscriber.
type subscriberKey struct{ address, id string }

// keyOf returns the key of a subscriber. A local one has several addresses.
func (h *subscriptionHub) keyOf(pid *actor.PID) subscriberKey {
	if pid == nil || isLocal(h.system, pid) {
		return subscriberKey{id: pid.GetId()}
	}
	return subscriberKey{pid.Address, pid.Id}
}

// probeSubscribers makes the hub watch the subscribers in other systems again, because a Terminated
// may have been lost.
type probeSubscribers struct{}

// commandsPassed: the connection has taken the first bytes of a subscription.
type commandsPassed struct {
	subscription *subscription
	bytes        uint64
}

func (*commandsPassed) IgnoreDeadLetterLogging() {}

const (
	probeInterval = time.Minute
	// replayBytesMax limits the size of a chunk.
	replayBytesMax = 1 << 20
	// chunkMessagesMax limits the messages for one chunk. The remaining subscribers are first in
	// the next turn.
	chunkMessagesMax = 1 << 14
)

func (h *subscriptionHub) init(r *raftActor, applied Index) {
	h.stats, h.member, h.subscribersMax, h.open = &r.stats, r.self, r.cfg.SubscribersMax, true
	h.subscriptions = map[subscriberKey]*subscription{}
	h.applied.Store(uint64(applied))
	h.self = r.spawnChild("subscriptions", func() actor.Actor { return h })
}

// handleInline handles the requests of subscribers on the sender's goroutine. It returns false for
// a GrantCredit of an unknown subscriber: if it was sent before the member started, its Subscribe
// is in the request lane.
func (h *subscriptionHub) handleInline(message any, sender *actor.PID) bool {
	switch m := message.(type) {
	case *Subscribe:
		h.subscribe(m, cmp.Or(m.Subscriber, sender), h.requester(m.Subscriber, sender))
	case *Unsubscribe:
		h.unsubscribe(cmp.Or(m.Subscriber, sender), h.requester(m.Subscriber, sender))
	case *actor.Terminated: // from a transport, so that they cannot pile up in the hub's mailbox
		h.mu.Lock()
		defer h.mu.Unlock()
		h.removeTerminated(m)
	case *GrantCredit:
		return h.grant(m, cmp.Or(m.Subscriber, sender))
	default:
		return false
	}
	return true
}

// requester returns the sender of a request if it needs a reply of its own, or nil.
func (h *subscriptionHub) requester(subscriber, sender *actor.PID) *actor.PID {
	if subscriber == nil || sender == nil || h.keyOf(subscriber) == h.keyOf(sender) {
		return nil
	}
	return sender
}

// subscribe starts a subscription, and replaces an earlier one of the same subscriber. Index 0
// means after the last applied command, so the subscriber receives all its later proposals.
func (h *subscriptionHub) subscribe(m *Subscribe, subscriber, requester *actor.PID) {
	process, exists := h.system.ProcessRegistry.Get(subscriber)
	if !exists || async.RunsHandlers(subscriber) {
		async.Send(h.system, requester, rejectInvalid("subscribing %q: there is no such actor",
			subscriber.GetId()))
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	applied := Index(h.applied.Load())
	s := &subscription{
		system: h.system, subscriber: subscriber, next: Index(m.FromIndex),
		order: h.started, requester: requester,
	}
	s.process, _ = process.(*actor.ActorProcess)
	s.isLocal = s.process != nil || isLocal(h.system, subscriber)
	if s.next == 0 {
		s.next = applied + 1
	}
	s.first, s.previous = s.next, s.next-1
	before := h.subscriptions[h.keyOf(subscriber)]
	switch {
	case !h.open:
		h.reply(endOf(SubscriptionEnded_STOPPED, s.next), subscriber, requester)
		return
	case before != nil:
		h.remove(before)
	case len(h.subscriptions) >= h.subscribersMax:
		h.stats.recordRejected(Code_OVERLOADED)
		h.reply(rejectOverloaded("Config.SubscribersMax reached"), subscriber, requester)
		return
	}
	if s.isFuture() {
		s.start(process)
		return
	}
	h.started++
	h.subscriptions[h.keyOf(subscriber)] = s
	h.count.Add(1)
	if s.isWatched() {
		process.SendSystemMessage(subscriber, &actor.Watch{Watcher: h.self})
	}
	if s.next > applied {
		s.start(process)
	}
	s.grant(cmp.Or(m.Credit, creditDefault), cmp.Or(m.CreditBytes, math.MaxUint64))
	h.setReady(s)
}

// unsubscribe ends a subscription. It replies even if there is none.
func (h *subscriptionHub) unsubscribe(subscriber, requester *actor.PID) {
	if subscriber == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if s := h.subscriptions[h.keyOf(subscriber)]; s != nil {
		h.end(s, SubscriptionEnded_UNSUBSCRIBED, s.next)
		h.reply(endOf(SubscriptionEnded_UNSUBSCRIBED, s.next), requester)
	} else if h.open {
		h.reply(endOf(SubscriptionEnded_UNSUBSCRIBED, 0), subscriber, requester)
	} else {
		h.reply(endOf(SubscriptionEnded_STOPPED, 0), subscriber, requester)
	}
}

// reply sends a message to each receiver that is not nil.
func (h *subscriptionHub) reply(message proto.Message, receivers ...*actor.PID) {
	for _, to := range receivers {
		async.Send(h.system, to, message)
	}
}

// grant raises the credit of a subscription. It reports whether the subscriber is known.
func (h *subscriptionHub) grant(m *GrantCredit, subscriber *actor.PID) bool {
	if subscriber == nil {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.subscriptions[h.keyOf(subscriber)]
	if s != nil {
		s.grant(m.UpTo, m.UpToBytes)
		h.setReady(s)
	}
	return s != nil || !h.open
}

// setReady makes a subscription wait for commands, if it has credit. The caller holds mu.
func (h *subscriptionHub) setReady(s *subscription) {
	if s.ready == nil && !s.isOutOfCredit() {
		s.ready = h.ready.PushBack(s)
		h.readMore()
	}
}

func (h *subscriptionHub) setUnready(s *subscription) {
	if s.ready != nil {
		h.ready.Remove(s.ready)
		s.ready = nil
	}
}

// readMore reads the log for the subscription that has waited longest for an applied entry. If
// there is none, it reads the next entry as soon as that is applied. The caller holds mu.
func (h *subscriptionHub) readMore() {
	applied := Index(h.applied.Load())
	if h.ready.Len() == 0 || h.requested != 0 && h.requested <= applied {
		return // no subscription has credit, or a chunk is being read
	}
	next := applied + 1
	for e := h.ready.Front(); e != nil && next > applied; e = e.Next() {
		next = min(next, e.Value.(*subscription).next)
	}
	if next != h.requested {
		h.requested = next
		async.Post(h.system, h.member, &logRequest{next})
	}
}

// remove ends a subscription without a message. The caller holds mu.
func (h *subscriptionHub) remove(s *subscription) {
	if process, exists := s.resolveProcess(); exists && s.isWatched() {
		process.SendSystemMessage(s.subscriber, &actor.Unwatch{Watcher: h.self})
	}
	s.reply(endOf(SubscriptionEnded_UNSUBSCRIBED, s.next))
	delete(h.subscriptions, h.keyOf(s.subscriber))
	h.count.Add(-1)
	h.setUnready(s)
}

// end removes a subscription, and sends the index from which to resume. The caller holds mu.
func (h *subscriptionHub) end(s *subscription, reason SubscriptionEnded_Reason, resume Index) {
	process, exists := s.resolveProcess()
	s.reply(endOf(reason, resume))
	h.remove(s)
	if exists {
		s.send(process, endOf(reason, resume))
	}
}

// Receive handles chunks of the log, and the end of subscribers.
func (h *subscriptionHub) Receive(ctx actor.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch m := ctx.Message().(type) {
	case *logChunk:
		if m.from == h.requested {
			h.requested = 0
		}
		if err := h.publish(m); err != nil {
			fail(ctx, h.member, err)
			return
		}
		h.readMore()
	case *commandsPassed:
		if s := m.subscription; h.subscriptions[h.keyOf(s.subscriber)] == s {
			s.passedBytes = m.bytes
			h.setReady(s)
		}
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
			h.end(s, SubscriptionEnded_STOPPED, s.next)
		}
	}
}

// removeTerminated removes a subscriber, unless it is a new actor of that name. Remoting connects
// again, so a subscriber that has only lost its connection learns of the end. The caller holds mu.
func (h *subscriptionHub) removeTerminated(m *actor.Terminated) {
	s := h.subscriptions[h.keyOf(m.Who)]
	if s == nil {
		return
	}
	process, exists := s.resolveProcess()
	if exists && s.process != nil {
		return
	}
	if m.Why == actor.TerminatedReason_AddressTerminated && async.IsRemoting(process) {
		s.send(process, s.disconnected())
	}
	h.remove(s)
}

// inOrder returns the subscriptions in the order of their start. The caller holds mu.
func (h *subscriptionHub) inOrder() []*subscription {
	byOrder := func(a, b *subscription) int { return cmp.Compare(a.order, b.order) }
	return slices.SortedFunc(maps.Values(h.subscriptions), byOrder)
}

// publish sends a chunk to the subscriptions whose next index is in it. They are last in the next
// turn. The caller holds mu.
func (h *subscriptionHub) publish(m *logChunk) error {
	if m.first > 0 {
		for _, s := range h.inOrder() {
			if s.next < m.first {
				h.end(s, SubscriptionEnded_SNAPSHOT, m.first)
			}
		}
	}
	if len(m.entries) == 0 {
		return nil
	}
	if err := h.chunk.fill(m); err != nil {
		return err
	}
	defer h.chunk.clear()
	left := chunkMessagesMax
	for e, rest := h.ready.Front(), h.ready.Len(); rest > 0 && left > 0; rest-- {
		s := e.Value.(*subscription)
		e = e.Next()
		if !h.chunk.contains(s.next) {
			continue
		}
		process, exists := s.resolveProcess()
		if !exists {
			h.remove(s)
			continue
		}
		before := s.sentBytes
		left -= s.publish(process, &h.chunk, left)
		if !s.isLocal && s.sentBytes/replayBytesMax != before/replayBytesMax {
			passed := &commandsPassed{s, s.sentBytes}
			async.AfterSent(h.system, s.subscriber, process, func() {
				async.Post(h.system, h.self, passed)
			})
		}
		if s.isOutOfCredit() {
			h.setUnready(s)
		} else {
			h.ready.MoveToBack(s.ready)
		}
	}
	return nil
}

// tick probes the subscribers once in an interval of ticks. The raft actor calls it.
func (h *subscriptionHub) tick(clock int64, interval int) {
	if clock-h.lastProbe >= int64(interval) {
		h.lastProbe = clock
		if h.count.Load() > 0 {
			async.Post(h.system, h.self, probeSubscribers{})
		}
	}
}

// logRequest requests applied entries from an index on. It replaces an earlier one.
type logRequest struct{ from Index }

// logChunk is a part of the log for the hub. It passes through the applier, which marks duplicates.
type logChunk struct {
	// from is that of the logRequest, or zero.
	from    Index
	entries []node.Entry
	// suppressed are the indices of duplicates, in ascending order. The machine has not applied
	// them.
	suppressed []Index
	// first is the first index in the log, if it has changed.
	first Index
}

// readLogForHub reads the entries of the hub's logRequest when the machine has applied the index:
// from memory or, through the logReader, from the disk.
func (r *raftActor) readLogForHub() {
	from, applied, log := Index(r.hub.awaited.Load()), r.machineApplied(), r.storage.Log()
	if from == 0 || from > applied {
		return
	}
	r.hub.awaited.Store(0)
	if first := log.FirstIndex(); from < first {
		r.applierWork.add(&logChunk{from: from, first: first})
		return
	}
	entries, err := log.Entries(from, applied+1, replayBytesMax)
	switch {
	case err == nil:
		r.applierWork.add(&logChunk{from: from, entries: entries})
	case err == node.ErrNotInMemory: //nolint:errorlint // documented to be returned as it is
		async.Post(r.system, r.logReader, &readEntries{
			lo: from, hi: applied + 1,
			bytesMax: replayBytesMax,
		})
	default:
		r.fail(err)
	}
}
