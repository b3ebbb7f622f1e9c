package raft

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/internal/session"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/timer"
)

// A clientWorker is the actor of a client. It sends requests again, opens sessions, discovers
// members, checks timeouts, and calls callbacks. Its fields belong to its mailbox's goroutine,
// except where stated otherwise.
type clientWorker struct {
	client *Client
	self   *actor.PID
	timer  timer.Source
	random *rand.Rand

	// clock counts ticks. Only the worker writes it. elapsed are those that it has not counted yet.
	clock, elapsed atomic.Int64
	// ticking: the worker gets ticks, as long as requests are in flight, and for idleTicks
	// afterwards.
	ticking atomic.Bool
	ticks   *timer.Subscription
	idle    int

	// paused are the requests that wait for their next attempt, or for a session, in order.
	paused []*clientRequest
	// jitter lengthens the pauses that begin in this turn: all by the same, which keeps their
	// order.
	jitter float64
	// session is the open one, or zero, and opening is the request for the next one, or nil.
	// queued counts the commands that came in this turn to wait for a session.
	session        uint64
	sessionRequest *clientRequest
	queued         int

	// members are the known ones: those from the configuration, and the voters that they name. next
	// is the index of the one to try next. They are asked for their status at discoverAt. term is
	// the highest one in a status.
	members    []*actor.PID
	next       int
	discoverAt int64
	term       uint64
	// discoverTerm is the term from which on a result shows that another member may lead. Any
	// goroutine uses it.
	discoverTerm atomic.Uint64
	// logging counts the goroutines that log.
	logging atomic.Int32
}

// Messages to the worker, besides requests that it has to send, or whose attempt was answered.
type (
	ticksNeeded struct{}
	// membersNeeded: the client needs the leader, or the members that it was not given.
	membersNeeded struct{}
	ticked        struct{}
)

const (
	clientTick = 10 * time.Millisecond
	idleTicks  = 100
	// pauseTicksMax limits the pause before an attempt. The first one is a tick, and each further
	// one is twice as long. A member may ask for a longer one.
	pauseTicksMax = 10
	// quickRetriesMax limits the retries of a request without a pause. When a leader's process
	// ends, another member holds the request until the next leader is elected.
	quickRetriesMax = 3
	// The members are asked for their status every discoverTicks, or every discoverTicksMin until
	// the leader answers and after a rejection.
	discoverTicks, discoverTicksMin = 1000, 100
	// lateTicks is the time without a reply after which a leader may have fallen silent. The client
	// then asks the members at this interval: they elect another one before the connection ends.
	lateTicks = 10
	// loggingMax limits the log records that wait for the logger.
	loggingMax = 64
)

func newClientWorker(c *Client, cfg ClientConfig) *clientWorker {
	seed := cmp.Or(cfg.seed, rand.Uint64())
	w := &clientWorker{
		client: c, members: c.members, timer: cfg.timer, random: rand.New(rand.NewPCG(seed, seed)),
	}
	if w.timer == nil {
		w.timer = sharedTimer()
	}
	options := mailbox.Options{ // unlimited: the requests in flight bound the messages
		Classify: func(any) (mailbox.Lane, int) { return mailbox.Control, 0 },
	}
	newMailbox := mailbox.New
	if cfg.scheduler != nil {
		newMailbox = cfg.scheduler.New
	}
	producer := func() actor.Actor { return w }
	props := actor.PropsFromProducer(producer, actor.WithMailbox(newMailbox(options)),
		actor.WithSpawnFunc(async.Spawn))
	w.self = c.system.Root.SpawnPrefix(props, "raft-client")
	return w
}

// post sends the worker a message. It is safe for concurrent use.
func (w *clientWorker) post(message any) { async.Post(w.client.system, w.self, message) }

// Receive implements [actor.Actor].
func (w *clientWorker) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *mailbox.Batch:
		w.jitter = w.random.Float64()
		for _, message := range m.Control {
			w.handle(actor.UnwrapEnvelopeMessage(message))
		}
		w.sendDue()
		w.client.proposals.setSession(w.session, w.queued)
		w.queued = 0
	case *actor.Stopping:
		w.stop()
	}
}

func (w *clientWorker) handle(message any) {
	switch m := message.(type) {
	case *clientRequest:
		switch {
		case m.attempt.Load() == nil:
			w.queued++
			w.paused = append(w.paused, m)
		case m.hasEnded.Load():
		case m.reply.rejected != nil:
			w.onRejected(m)
		case m.hasEnded.CompareAndSwap(false, true):
			w.complete(m)
		}
	case ticked:
		w.onTick(w.clock.Add(w.elapsed.Swap(0)))
	case membersNeeded:
		w.discoverAt = 0
		w.discover(w.clock.Load())
	case ticksNeeded:
		w.startTicks()
	case *Status:
		w.onStatus(m)
	}
}

// sendDue makes the attempts that are due, and opens a session if a command needs one.
func (w *clientWorker) sendDue() {
	now := w.clock.Load()
	w.paused = slices.DeleteFunc(w.paused, func(o *clientRequest) bool {
		switch {
		case o.hasEnded.Load():
			return true
		case o.time > now:
			return false
		case o.needsSession() && w.session == 0:
			w.openSession()
			if last := w.sessionRequest.lastRejection.Load(); last != nil {
				o.lastRejection.Store(last)
			}
			return false
		case o.needsSession():
			o.inflight.join(o, w.session)
			c, _ := session.Decode(o.payload)
			o.encode(c.Data)
		}
		o.send(o.newAttempt())
		return true
	})
}

// onRejected sends a request again, or ends it.
func (w *clientWorker) onRejected(o *clientRequest) {
	rejected := o.reply.rejected
	isUnknown := rejected.Outcome != Outcome_NOT_APPLIED
	o.attempt.Store(nil)
	o.lastRejection.Store(rejected)
	if isUnknown {
		o.outcome.Store(outcomeUnknown)
	} else {
		o.outcome.CompareAndSwap(outcomeOpen, outcomeNotApplied)
	}
	w.discoverAt = min(w.discoverAt, w.clock.Load()+discoverTicksMin)
	retryNow := false
	switch rejected.Code {
	case Code_UNREACHABLE, Code_STOPPED:
		retryNow = o.onlyMember == nil && o.quickRetries < quickRetriesMax
		// A member that has just lost the leader names a pause, and holds the next attempt until
		// there is another leader.
		if rejected.RetryAfterMs == 0 || !retryNow {
			w.tryNextMember(o.to)
		}
	case Code_NOT_LEADER, Code_DEADLINE:
		w.tryNextMember(o.to)
	case Code_SESSION_EXPIRED:
		if o.outcome.Load() != outcomeNotApplied {
			break
		}
		if w.session == o.id.Session {
			w.session = 0
		}
		o.id.Session = 0
	}
	switch {
	case !o.isRetryable(rejected.Code), isUnknown && !o.isIdempotent(),
		o == w.sessionRequest && !slices.ContainsFunc(w.paused, (*clientRequest).needsSession):
		w.end(o, nil)
	case retryNow:
		o.quickRetries++
		o.send(o.newAttempt())
	default:
		hint := int64(time.Duration(rejected.RetryAfterMs) * time.Millisecond / clientTick)
		ticks := max(min(int64(1)<<min(o.pauses, 16), pauseTicksMax), hint)
		o.pauses++
		o.time = w.clock.Load() + ticks + int64(w.jitter*float64(ticks+1))
		w.paused = append(w.paused, o)
	}
}

// isRetryable reports whether another attempt can succeed.
func (o *clientRequest) isRetryable(code Code) bool {
	switch code {
	case Code_STOPPED:
		return o.onlyMember == nil || o.first.kind == readyRequest
	case Code_SESSION_EXPIRED:
		return o.needsSession()
	case Code_NOT_LEADER, Code_OVERLOADED, Code_TRANSFERRING, Code_CHANGE_IN_PROGRESS,
		Code_SUPERSEDED, Code_DEADLINE, Code_OUTCOME_COMPACTED, Code_UNREACHABLE:
		return true
	default:
		return false
	}
}

// end ends a request with an error, unless it has ended.
func (w *clientWorker) end(o *clientRequest, cause error) {
	if o.end(cause) {
		w.complete(o)
	}
}

// complete reports the result of a request that has just ended.
func (w *clientWorker) complete(o *clientRequest) {
	if o.done != nil {
		o.done <- struct{}{}
		return
	}
	o.inflight.release(o) // first: the callback may propose
	if o.callback == nil {
		return
	}
	defer func() {
		if p := recover(); p != nil {
			err := fmt.Errorf("%v\n%s", p, debug.Stack())
			w.logPanic(err)
		}
	}()
	o.callback(o.result())
}

// logPanic logs on another goroutine, so that a blocked logger holds no answer up. It drops the
// record while too many wait.
func (w *clientWorker) logPanic(err error) {
	if w.logging.Load() >= loggingMax {
		return
	}
	w.logging.Add(1)
	go func() {
		defer w.logging.Add(-1)
		defer func() { _ = recover() }() // the logger may panic, too
		w.client.logger.Error("callback panicked", "error", err)
	}()
}

func (w *clientWorker) openSession() {
	if w.sessionRequest != nil {
		return
	}
	w.sessionRequest = &clientRequest{
		first: request{kind: openSessionRequest}, inflight: &w.client.openings,
		ctx: context.Background(), callback: w.onSessionOpened,
	}
	_ = w.client.start(w.sessionRequest, nil, false) // an error means that the client is closed
}

func (w *clientWorker) onSessionOpened(r Result, err error) {
	opening := w.sessionRequest
	w.sessionRequest = nil
	if err == nil {
		w.session = uint64(r.Index)
		return
	}
	for _, o := range w.paused {
		if o.needsSession() {
			o.lastRejection.Store(opening.lastRejection.Load())
			w.end(o, nil)
		}
	}
}

// tryNextMember selects the next member, unless another request has done so.
func (w *clientWorker) tryNextMember(from *destination) {
	if w.client.route.Load() != from {
		return
	}
	w.discoverTerm.Store(0)
	w.next++
	if w.members[w.next%len(w.members)].Equal(from.pid) {
		w.next++
	}
	w.client.route.Store(w.client.resolve(w.members[w.next%len(w.members)]))
}

// onResult looks for the leader after the first result of a term or of a member. The way through a
// follower is slower. It is safe for concurrent use.
func (w *clientWorker) onResult(term Term) {
	if uint64(term) >= w.discoverTerm.Load() {
		w.discoverTerm.Store(uint64(term) + 1)
		w.post(membersNeeded{})
	}
}

// discover asks the known members for their status. This also connects to them before the leader
// ends.
func (w *clientWorker) discover(now int64) {
	if now < w.discoverAt {
		return
	}
	w.discoverAt = now + discoverTicksMin
	system := w.client.system
	for _, member := range w.members {
		self := actor.NewPID(system.Address(), w.self.Id)
		async.Post(system, member, &actor.MessageEnvelope{Message: &GetStatus{}, Sender: self})
	}
}

// onStatus learns the leader and the voters. A client stays with its member if it only reads, and
// with local members in any case: they forward requests to a leader elsewhere.
func (w *clientWorker) onStatus(s *Status) {
	c := w.client
	var from *actor.PID
	for _, member := range w.members {
		switch isThere := member.Address == s.Address; member.Id {
		case Name(s.Group, ID(s.Id)):
			if from == nil || isThere { // it may have moved
				from = member
			}
		case Name(s.Group, 0): // any member there
			if isThere {
				from = member
			}
		}
	}
	fromIsLocal := from != nil && isLocal(c.system, from)
	isGiven := slices.ContainsFunc(c.members, func(m *actor.PID) bool {
		return m.Address == from.GetAddress()
	})
	if (fromIsLocal || isGiven) && s.GroupId != 0 && c.groupID.Swap(s.GroupId) != s.GroupId {
		w.term = 0
	}
	group := c.groupID.Load()
	if from == nil || s.Term < w.term || group != 0 && s.GroupId != 0 && group != s.GroupId {
		return
	}
	w.term = s.Term
	if s.Role == Status_LEADER {
		w.discoverAt = w.clock.Load() + discoverTicks
		route := c.route.Load()
		isFree := c.proposals.isUsed() || !slices.ContainsFunc(c.members, route.pid.Equal)
		if isFree && !from.Equal(route.pid) && (fromIsLocal || !route.isLocal) {
			c.route.Store(c.resolve(from))
			for _, o := range c.proposals.matching(w.isLate) {
				if o.to == route {
					o.abandonAttempt()
				}
			}
		}
	}
	if fromIsLocal && s.Version > s.GroupVersion {
		return // older members do not know which version a command of this program needs
	}
	w.members = slices.Clip(c.members)
	for _, m := range s.Members {
		member := actor.NewPID(m.Address, Name(s.Group, ID(m.Id)))
		if _, exists := c.system.ProcessRegistry.GetLocal(member.Id); exists {
			member.Address = c.system.Address()
		} else if _, exists := c.system.ProcessRegistry.Get(member); m.Address == "" || !exists {
			continue // this system has no connections to others
		}
		if m.Voter && !slices.ContainsFunc(c.members, member.Equal) {
			w.members = append(w.members, member)
		}
	}
	known := w.members
	c.known.Store(&known)
}

// onTick ends requests whose context is done, and attempts that should have been answered some time
// ago.
func (w *clientWorker) onTick(now int64) {
	isCanceled := func(o *clientRequest) bool { return o.done == nil && o.ctx.Err() != nil }
	isDue := func(o *clientRequest) bool { return isCanceled(o) || o.isOverdue(now) }
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(isDue) {
			if isCanceled(o) {
				w.end(o, o.ctx.Err())
			} else {
				o.abandonAttempt()
			}
		}
	}
	w.client.remoteRequests.reject("")
	route := w.client.route.Load() // nil without members
	if w.discoverAt > now+lateTicks && route != nil && !route.isLocal &&
		len(w.client.proposals.matching(w.isLate)) > 0 {
		w.discoverAt = now + lateTicks
	}
	w.discover(now)
	w.stopTicksIfIdle()
}

// isLate reports whether another system is late with an attempt that can be repeated.
func (w *clientWorker) isLate(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.to.isLocal && o.isIdempotent() &&
		w.clock.Load()-o.time >= lateTicks
}

func (o *clientRequest) isOverdue(now int64) bool {
	attempt := o.attempt.Load()
	if attempt == nil {
		return false
	}
	timeout := cmp.Or(attempt.timeout, lostAttemptMax)
	return now-o.time >= int64((timeout+timeout/4)/clientTick)
}

// abandonAttempt rejects the attempt, unless it has just been answered.
func (o *clientRequest) abandonAttempt() {
	attempt := o.attempt.Load()
	if attempt.answered.CompareAndSwap(false, true) {
		o.timeouts++
		o.onReply(attempt, reply{rejected: newRejected(Code_DEADLINE, attempt.lostOutcome(),
			"%s has not answered", o.to.pid.Id)})
	}
}

func (w *clientWorker) startTicks() {
	if w.ticking.Swap(true) {
		return
	}
	w.idle = 0
	w.discover(w.clock.Load()) // now, because the only known member may end soon
	w.ticks = w.timer.Subscribe(clientTick, func(elapsed int) {
		if w.elapsed.Add(int64(elapsed)) == int64(elapsed) {
			w.post(ticked{})
		}
	})
}

func (w *clientWorker) stopTicksIfIdle() {
	if w.idle++; !w.isIdle() {
		w.idle = 0
	}
	if w.idle < idleTicks || !w.ticking.Load() {
		return
	}
	w.ticks.Cancel()
	w.ticking.Store(false)
	if !w.isIdle() { // a request has just started, and relied on the ticks
		w.startTicks()
	}
}

func (w *clientWorker) isIdle() bool {
	c := w.client
	return c.proposals.isEmpty() && c.queries.isEmpty() && c.openings.isEmpty()
}

// stop ends all requests. No further ones are admitted.
func (w *clientWorker) stop() {
	if w.ticking.Load() {
		w.ticks.Cancel()
	}
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(func(*clientRequest) bool { return true }) {
			w.end(o, ErrClosed)
		}
	}
}
