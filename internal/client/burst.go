package client

import (
	"context"
	"slices"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/client/routing"
	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/internal/wire/session"
)

// This file forms bursts, and burstreplies.go ends them. [request.Burst] explains why they exist.
//
// A burst stands in the list for consecutive commands that are in flight with their first attempt,
// or that have a result and await their callback. The list's counts include each of them. A command
// joins a burst only if the ordinary rules would send it at once.

const (
	// burstFrom is the number of admitted commands from which further calls share requests. With
	// fewer, most bursts would contain a single command.
	burstFrom = 16
	// burstTicks is the age at which a burst is dissolved, well before a reply can be overdue.
	// After a member has split or rejected a burst, the client forms none for the same time.
	burstTicks = int64(retryTimeoutMin/clientTick) / 2
	// burstResultBytesMax is the largest mean size of results at which calls share requests.
	burstResultBytesMax = 1 << 10
	// burstBlockBytes is the size of the blocks into which the commands of bursts are copied.
	burstBlockBytes = 4 << 10
)

// A burst is an element of the list of commands. The client's mutex guards it.
type burst struct {
	// clientRequest is in flight until all calls have results. Its sequence belongs to the first
	// call that is not released, and its predecessor to the first call without a result.
	clientRequest
	shared request.Burst
	// calls has the same positions as shared.Commands. The calls before finished have results, and
	// those before released no longer count towards the limits.
	calls              []burstCall
	finished, released int
	// parts is nil until the burst is dissolved. It then contains a request for each call that had
	// no result, and nil for the others.
	parts []*clientRequest
}

// A burstCall contains the fields of a [clientRequest] that differ between the calls of a burst.
type burstCall struct {
	ctx      context.Context
	done     chan struct{}
	callback func(machine.Result, error)
	asker    Asker
	reply    attemptReply

	bytes, depth                 uint16
	detailBytes                  uint8
	hasResult, hasDefaultTimeout bool
}

// A burstState is what a list needs to form bursts. An idle client has none.
type burstState struct {
	// open is the burst that may still grow, or nil.
	open *burst
	// block has spare capacity for encoded commands.
	block []byte
	// usualCount is the size of the last burst, and resumeAt the tick from which bursts may be
	// formed.
	usualCount int
	resumeAt   int64
}

// mayBurst reports whether a call can be a part of a burst. It needs no mutex.
func (c *Client) mayBurst(call *Call) bool {
	return c.isBusy.Load() && len(call.Data) <= request.BurstCommandBytesMax &&
		call.Context.Err() == nil && !tracing.IsTraced(call.Context)
}

// proposeInBurst is Propose, unless isShared is false. The command then needs a request of its own.
func (c *Client) proposeInBurst(call *Call) (_ machine.Result, isShared bool, _ error) {
	if c.kit != nil || !c.mayBurst(call) { // the kit chooses a fate first: see kitRequest.Start
		return machine.Result{}, false, nil
	}
	done := c.donePool.Get().(chan struct{})
	defer c.donePool.Put(done)
	b, k := c.enterBurst(call, done)
	if b == nil {
		return machine.Result{}, false, nil
	}
	result, err := b.await(k, call.Context, done)
	return result, true, err
}

// enterBurst sends the command of a goroutine that waits for done, at position k of a burst. It
// returns nil if the command needs a request of its own.
func (c *Client) enterBurst(call *Call, done chan struct{}) (b *burst, k int) {
	c.mu.Lock()
	b, k = c.commands.join(call, done, false)
	c.mu.Unlock()
	if b != nil && k == 0 {
		c.transmit(b.attempt.to, &b.first)
		c.ensureTicks(false)
	}
	return b, k
}

// startInBurst is startOrdered for a command that has not waited. It returns false if the command
// needs a request of its own.
func (c *Client) startInBurst(call *Call, hasNoCallback bool) bool {
	if !c.mayBurst(call) {
		return false
	}
	c.mu.Lock()
	l := &c.commands
	b, k := l.join(call, nil, hasNoCallback)
	if b != nil && k == 0 {
		l.sendBurst(b)
	}
	c.mu.Unlock()
	if b != nil {
		c.ensureTicks(call.Context.Done() != nil)
	}
	return b != nil
}

// sendBurst sends a new burst of ordered commands, and then the commands that other goroutines have
// added meanwhile.
func (l *requestList) sendBurst(b *burst) {
	l.isSending = true
	defer func() {
		l.isSending = false
		l.sendOrdered()
		l.wakeWorkerIfNeeded()
	}()
	l.client.mu.Unlock()
	defer l.client.mu.Lock()
	l.client.transmit(b.attempt.to, &b.first)
}

// join admits a command, and puts it in flight at position k of a burst. If k is zero, the caller
// has to send the burst. join returns nil if the command needs a request of its own. The command is
// ordered if done is nil.
func (l *requestList) join(call *Call, done chan struct{}, hasNoCallback bool) (_ *burst, k int) {
	c, to := l.client, l.client.router.Route()
	if !l.mayFormBursts(to) || !l.hasRoom(len(call.Data)) ||
		done == nil && (l.firstQueued != nil || l.isSending) {
		return nil, 0
	}
	now := c.now()
	if l.unfinished() == 0 {
		l.progressAt = now
	}
	// The request that the command would have, for the ordinary rules to judge. It stays on the
	// stack.
	o := clientRequest{
		Call: *call, list: l, done: done, state: queued, isOrdered: done == nil, dueAt: now,
		hasNoCallback: hasNoCallback, bytes: int32(len(call.Data)),
		id: session.CommandID{
			Session: l.session, Sequence: l.nextSequence, Lowest: l.lowestSequence(),
		},
	}
	if o.isOrdered {
		o.after = l.order.last
	}
	if l.reasonToWait(&o) != noReason {
		return nil, 0
	}
	r, b := &o.first, l.bursts.open
	r.Payload, r.Timeout = l.bursts.encode(o.id, call.Data), o.attemptTimeout(true)
	if c.version != nil {
		r.Version, r.HasVersion = *c.version, true
	}
	if b == nil || !b.continuesWith(&o, to) || !b.shared.Bundle.Extend(r.Bytes()) {
		b = l.openBurst(&o, to)
	}
	b.add(&o)
	return b, len(b.calls) - 1
}

// add is [requestList.admit] and [requestList.beginAttempt] for a command that joins the burst.
func (b *burst) add(o *clientRequest) {
	l := b.list
	l.count++
	l.bytes += int(o.bytes)
	l.nextSequence++
	l.inState[inFlight]++
	if o.isOrdered {
		l.order.add(o)
		l.order.sent = o.id.Sequence
		l.orderedInFlight++
	}
	b.shared.Commands = append(b.shared.Commands, request.BurstCommand{
		Payload: o.first.Payload, Timeout: o.first.Timeout, Version: o.first.Version,
	})
	b.calls = append(b.calls, burstCall{
		ctx: o.Context, done: o.done, callback: o.Done, asker: o.Asker,
		bytes: uint16(o.bytes), depth: uint16(l.orderedInFlight),
		hasDefaultTimeout: o.HasDefaultTimeout,
	})
	l.bursts.usualCount = len(b.calls)
}

// mayFormBursts reports whether the list is busy enough for bursts, and nothing is unusual.
func (l *requestList) mayFormBursts(to *routing.Route) bool {
	c := l.client
	if l.count < c.burstFrom {
		c.isBusy.Store(false)
		return false
	}
	if l.session == 0 || !to.IsLocal || l.firstWaiting != nil ||
		l.results.meanBytes > burstResultBytesMax || c.isClosed() {
		return false
	}
	if l.bursts == nil {
		l.bursts = new(burstState)
	}
	return c.now() >= l.bursts.resumeAt
}

// recordLoad lets the next calls try to join bursts, if the list is busy.
func (l *requestList) recordLoad() {
	if c := l.client; l.hasSessions && l.count >= c.burstFrom && !c.isBusy.Load() {
		c.isBusy.Store(true)
	}
}

// continuesWith reports whether a command directly follows the burst's last one, and is like it.
func (b *burst) continuesWith(o *clientRequest, to *routing.Route) bool {
	return b.id.Sequence+uint64(len(b.calls)) == o.id.Sequence && b.id.Session == o.id.Session &&
		b.isOrdered == o.isOrdered && b.hasNoCallback == o.hasNoCallback &&
		b.attempt.to == to && b.attempt.sentAt == o.dueAt && len(b.calls) < request.BurstMax
}

// openBurst adds an empty burst to the list, for commands like o.
func (l *requestList) openBurst(o *clientRequest, to *routing.Route) *burst {
	b := &burst{calls: slices.Grow([]burstCall(nil), l.bursts.usualCount)}
	b.shared.Commands = slices.Grow(b.shared.Commands, l.bursts.usualCount)
	b.burst, b.shared.Sender, b.shared.Bundle.Requests = b, b, 1
	b.list, b.id, b.after, b.state = l, o.id, o.after, inFlight
	b.isOrdered, b.hasNoCallback = o.isOrdered, o.hasNoCallback
	b.attempt = attempt{to: to, sentAt: o.dueAt}
	r, first := &b.first, &o.first
	r.Kind, r.Payload, r.Timeout = request.Propose, first.Payload, first.Timeout
	r.Responder, r.Version, r.HasVersion = &b.shared, first.Version, first.HasVersion
	if o.isOrdered {
		r.Order = request.Order{
			Stream: o.id.Session, Number: o.id.Sequence, After: o.predecessor(o.id.Lowest),
		}
	}
	l.link(&b.clientRequest, nil)
	l.bursts.open = b
	if probe := l.client.burstProbe; probe != nil {
		probe.Formed.Add(1)
	}
	return b
}

// encode returns an encoded copy of a command. The copies share a block, to save allocations.
func (s *burstState) encode(id session.CommandID, command []byte) []byte {
	if cap(s.block) < session.OverheadMax+len(command) {
		s.block = make([]byte, 0, burstBlockBytes)
	}
	encoded := session.AppendSessionCommand(s.block, id, command)
	s.block = encoded[len(encoded):]
	return slices.Clip(encoded)
}

// Seal implements [request.BurstSender]. It takes the mutex.
func (b *burst) Seal() {
	c := b.list.client
	c.mu.Lock()
	defer c.mu.Unlock()
	b.close()
}

func (b *burst) close() {
	if s := b.list.bursts; s != nil && s.open == b {
		s.open = nil
	}
}

// setBurstProbe applies the settings of a test, if there are any.
func (c *Client) setBurstProbe() {
	c.burstFrom = burstFrom
	if c.burstProbe = persystem.EdgesOf(c.system).Bursts; c.burstProbe != nil {
		c.burstFrom = c.burstProbe.From - 1
	}
}
