package link

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// Actors and clients send to raft actors in other systems by PID, as to those in their own. The
// messages travel on a clientConn, which the sender's system dials. The replies use the same
// connection, so that the sender's system needs no port.
//
//	client system                    member system
//	sender ─> remoteActor ─────────> caller ─> raft actor
//	sender <─ async <─────────────── caller <─ raft actor
//
// In the member's system, the sender has a PID with the address of its caller.

// callerPrefix is the start of a caller's address.
const callerPrefix = "raft-caller/"

// Resolve returns the process of a raft actor in another system, or of the sender of a request. The
// process registry calls it for each PID with another address than this system's.
func (t *Transport) Resolve(pid *actor.PID) (actor.Process, bool) {
	if strings.HasPrefix(pid.Address, callerPrefix) {
		t.mu.RLock()
		defer t.mu.RUnlock()
		if c := t.callers[pid.Address]; c != nil {
			return c, true
		}
		return endedCaller{t.cfg.Actors.DeadLetter}, true // not Proto.Actor's remoting
	}
	if !strings.HasPrefix(pid.Id, raftPrefix) || t.ctx.Err() != nil {
		return nil, false
	}
	return remoteActor{t, pid.Address}, true
}

// An endedCaller is the process of all actors whose connection has ended.
type endedCaller struct{ actor.Process }

// HasEnded shows the raft actor that no caller waits for a reply.
func (endedCaller) HasEnded() {}

// raftPrefix is the start of the name of a raft actor: raft/GROUP/ID.
const raftPrefix = "raft/"

// A remoteActor is the process of all raft actors at an address. No method blocks.
type remoteActor struct {
	t       *Transport
	address string
}

// SendUserMessage implements [actor.Process].
func (r remoteActor) SendUserMessage(pid *actor.PID, posted any) {
	_, message, sender := actor.UnwrapEnvelope(posted)
	request, isProto := message.(proto.Message)
	if named, ok := message.(interface{ GetSubscriber() *actor.PID }); ok &&
		named.GetSubscriber() != nil {
		sender = named.GetSubscriber() // the receiver knows it as the sender
		request = withoutSubscriber(request)
	}
	m := &actorMessage{to: pid.Id, from: r.t.senderName(sender), requestID: sender.GetRequestId()}
	if isProto {
		m.name, m.data = encodeMessage(request)
	}
	if m.name == "" {
		r.t.undelivered(r.address, m)
		return
	}
	r.send(m)
}

// SendSystemMessage implements [actor.Process]. Other systems can only watch a raft actor.
func (r remoteActor) SendSystemMessage(pid *actor.PID, message any) {
	m := &actorMessage{to: pid.Id}
	switch message := message.(type) {
	case *actor.Watch:
		m.kind, m.from = watchMessage, message.Watcher.Id
		r.t.peer(r.address).addWatch(watch{m.from, m.to})
	case *actor.Unwatch:
		m.kind, m.from = unwatchMessage, message.Watcher.Id
		r.t.peer(r.address).removeWatch(watch{m.from, m.to})
	case *actor.Terminated:
		m.kind, m.from = terminatedMessage, message.Who.Id
	default:
		return
	}
	r.send(m)
}

// Stop implements [actor.Process]. It does nothing: a raft actor is stopped in its own system.
func (remoteActor) Stop(*actor.PID) {}

func (r remoteActor) send(m *actorMessage) {
	if len(m.from) > nameBytesMax-tagBytes || len(m.to) > nameBytesMax ||
		!r.t.peer(r.address).outbound[clientConn].send(m.item(), true) {
		r.t.undelivered(r.address, m)
	}
}

func (m *actorMessage) item() item {
	return item{message: m, bytes: itemBytes + len(m.to) + len(m.from) + len(m.data)}
}

func encodeMessage(m proto.Message) (name string, data []byte) {
	data, err := proto.Marshal(m)
	if err != nil {
		return "", nil
	}
	return string(proto.MessageName(m)), data
}

func withoutSubscriber(m proto.Message) proto.Message {
	m = proto.Clone(m)
	if field := m.ProtoReflect().Descriptor().Fields().ByName("subscriber"); field != nil {
		m.ProtoReflect().Clear(field)
	}
	return m
}

// undelivered reports that a message has certainly not reached its raft actor.
func (t *Transport) undelivered(address string, m *actorMessage) {
	target := actor.NewPID(address, m.to)
	switch {
	case m.kind == watchMessage:
		if t.peer(address).removeWatch(watch{m.from, m.to}) {
			t.terminated(m.from, target, actor.TerminatedReason_AddressTerminated)
		}
	case m.kind == userMessage && m.from != "":
		t.replyUndelivered(t.localPID(m.from, m.requestID), target, "UNREACHABLE",
			fmt.Sprintf("the actor system at %s cannot be reached: %v", address,
				t.peer(address).outbound[clientConn].cause()))
	case m.kind == userMessage:
		t.cfg.Publish(&actor.DeadLetterEvent{PID: target, Message: Undelivered{Type: m.name}})
	}
}

// replyUndelivered sends a rejection with the cause to a client. An actor gets Proto.Actor's usual
// reply, which has no field for a cause.
func (t *Transport) replyUndelivered(to, target *actor.PID, code protoreflect.Name, cause string) {
	process, _ := t.cfg.Actors.ProcessRegistry.Get(to)
	if _, isClient := process.(async.DirectProcess); isClient && cause != "" {
		t.cfg.Send(to, NewRejected(nil, code, "NOT_APPLIED", shorten(cause)))
	} else {
		t.cfg.Send(to, &actor.DeadLetterResponse{Target: target})
	}
}

// Undelivered replaces a message to another system in the dead letters.
type Undelivered struct{ Type string }

// senderName returns the name by which the other system knows a sender. It contains the address if
// an actor here forwards a message of another system.
func (t *Transport) senderName(sender *actor.PID) string {
	if address := sender.GetAddress(); address != "" && address != t.cfg.Actors.Address() {
		return sender.Id + addressSeparator + address
	}
	return sender.GetId()
}

const addressSeparator = "\x00"

// localPID returns the PID of an actor here, or of a sender whose message was forwarded.
func (t *Transport) localPID(name string, requestID uint32) *actor.PID {
	id, address, isForwarded := strings.Cut(name, addressSeparator)
	if !isForwarded {
		address = t.cfg.Actors.Address()
	}
	return &actor.PID{Address: address, Id: id, RequestId: requestID}
}

// tag appends a code to the name of an actor here that sends to a peer. The peer sends it back with
// its replies. So a peer cannot send to other actors here.
func (p *peer) tag(name string) string {
	if name == "" {
		return ""
	}
	code := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", p.t.secret, p.address, name))
	return fmt.Sprintf("%s~%x", name, code[:(tagBytes-1)/2])
}

// tagBytes is the size of a tag.
const tagBytes = 17

// untag returns the name without the tag, or "" if the tag is not valid.
func (p *peer) untag(tagged string) string {
	name := tagged[:max(0, len(tagged)-tagBytes)]
	if subtle.ConstantTimeCompare([]byte(p.tag(name)), []byte(tagged)) == 0 {
		return ""
	}
	return name
}

// terminated reports the end of a watched actor.
func (t *Transport) terminated(watcher string, who *actor.PID, why actor.TerminatedReason) {
	if process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(watcher); exists {
		process.SendSystemMessage(t.localPID(watcher, 0), &actor.Terminated{Who: who, Why: why})
	}
}

// A watch is a raft actor in another system, and the actor that watches it.
type watch struct{ watcher, watched string }

func (p *peer) addWatch(w watch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watches == nil {
		p.watches = map[watch]struct{}{}
	}
	p.watches[w] = struct{}{}
}

// removeWatch reports whether there was such a watch.
func (p *peer) removeWatch(w watch) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, exists := p.watches[w]
	delete(p.watches, w)
	return exists
}

// endWatches reports the end of all watched actors, because the connection is lost.
func (p *peer) endWatches() {
	p.mu.Lock()
	watches := p.watches
	p.watches = nil
	p.mu.Unlock()
	for w := range watches {
		p.t.terminated(w.watcher, actor.NewPID(p.address, w.watched),
			actor.TerminatedReason_AddressTerminated)
	}
}

// relay handles a message on a clientConn.
func (c *conn) relay(m *actorMessage) {
	if c.isDialed {
		c.receiveReply(m)
	} else {
		c.caller.receiveRequest(m)
	}
}

// receiveReply delivers a message from a raft actor to an actor in this system.
func (c *conn) receiveReply(m *actorMessage) {
	t, from := c.t, actor.NewPID(c.peer.address, m.from)
	m.to = c.peer.untag(m.to)
	process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(m.to)
	switch {
	case m.to == "":
		t.metrics.drop(dropUnexpected, 1)
	case m.kind == undeliveredMessage: // without a target: the system can be reached
		t.replyUndelivered(t.localPID(m.to, m.requestID), nil, "STOPPED", string(m.data))
	case m.kind == terminatedMessage:
		c.peer.removeWatch(watch{m.to, m.from})
		t.terminated(m.to, from, actor.TerminatedReason_Stopped)
	case m.kind == watchMessage && exists:
		process.SendSystemMessage(t.localPID(m.to, 0), &actor.Watch{Watcher: from})
	case m.kind == watchMessage:
		remoteActor{t, c.peer.address}.SendSystemMessage(from,
			&actor.Terminated{Who: t.localPID(m.to, 0)})
	case m.kind == unwatchMessage && exists:
		process.SendSystemMessage(t.localPID(m.to, 0), &actor.Unwatch{Watcher: from})
	case m.kind == userMessage:
		if message, err := DecodeMessage(m.name, m.data); err == nil {
			t.cfg.Send(t.localPID(m.to, m.requestID), message)
		}
	}
}

// A caller is the process of all actors and clients in another system that send requests on one
// connection. Their PIDs have its address.
type caller struct {
	conn    *conn
	address string

	mu sync.Mutex
	// watchers are the actors here that watch one of the other system. Guarded by mu.
	watchers map[watch]*actor.PID
	closed   bool // guarded by mu
}

func (t *Transport) addCaller(c *conn) *caller {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.callerCount++
	r := &caller{
		conn: c, address: fmt.Sprint(callerPrefix, t.callerCount),
		watchers: map[watch]*actor.PID{},
	}
	t.callers[r.address] = r
	return r
}

// close reports the end of all the other system's actors.
func (r *caller) close() {
	t := r.conn.t
	t.mu.Lock()
	delete(t.callers, r.address)
	t.mu.Unlock()
	r.mu.Lock()
	r.closed = true
	watchers := r.watchers
	r.watchers = nil
	r.mu.Unlock()
	t.Watches.RemoveAll(r)
	for w, watcher := range watchers {
		r.sendSystem(watcher.Id, &actor.Terminated{
			Who: r.pid(w.watched, 0), Why: actor.TerminatedReason_AddressTerminated,
		})
	}
}

func (r *caller) pid(name string, requestID uint32) *actor.PID {
	return &actor.PID{Address: r.address, Id: name, RequestId: requestID}
}

func (r *caller) sendSystem(to string, message any) {
	t := r.conn.t
	if process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(to); exists {
		process.SendSystemMessage(t.localPID(to, 0), message)
	}
}

// receiveRequest delivers a message to a raft actor.
func (r *caller) receiveRequest(m *actorMessage) {
	t := r.conn.t
	member := t.memberNamed(m.to)
	if member != nil {
		// the message may be for any member of the group
		m.to = fmt.Sprint(raftPrefix, member.group, "/", member.id)
	}
	process, exists := t.cfg.Actors.ProcessRegistry.GetLocal(m.to)
	switch {
	case m.kind == terminatedMessage:
		if r.forgetWatcher(watch{m.to, m.from}) {
			r.terminated(m.to, m.from)
		}
	case m.kind == unwatchMessage:
		t.Watches.Remove(r, r.pid(m.from, 0), m.to)
	case (member == nil || !exists) && m.kind == watchMessage:
		r.reply(&actorMessage{kind: terminatedMessage, to: m.from, from: m.to})
	case member == nil || !exists:
		r.reply(&actorMessage{
			kind: undeliveredMessage, to: m.from, from: m.to,
			requestID: m.requestID, data: r.describeMissing(m.to),
		})
	case m.kind == watchMessage:
		if err := t.Watches.Add(r, r.pid(m.from, 0), m.to); err != nil {
			r.conn.close(err)
		}
	case m.kind == userMessage:
		r.request(member, process, m)
	}
}

// terminated reports the end of one of the caller's actors. The end of a subscriber goes to its
// raft actor, which handles it on this goroutine: system messages have no limit.
func (r *caller) terminated(watcher, name string) {
	t, message := r.conn.t, &actor.Terminated{Who: r.pid(name, 0)}
	if member, ok := strings.CutSuffix(watcher, "/subscriptions"); ok {
		async.Post(t.cfg.Actors, t.localPID(member, 0), message)
	} else {
		r.sendSystem(watcher, message)
	}
}

// describeMissing returns the reason why a raft actor does not exist, with a few groups whose
// status the caller may read. It returns nil if there are none, or if the group runs here.
func (r *caller) describeMissing(name string) []byte {
	const checkedMax, listedMax = 32, 5
	t := r.conn.t
	group, _, _ := strings.Cut(strings.TrimPrefix(name, raftPrefix), "/")
	getStatus, err := DecodeRequest(string(messagePackage)+".GetStatus", nil)
	members := t.allMembers()
	if err != nil ||
		slices.ContainsFunc(members, func(m *member) bool { return m.group == group }) {
		return nil
	}
	var groups []string
	for _, m := range members[:min(len(members), checkedMax)] {
		if t.cfg.Authorize(r.conn.identity, Request{m.group, m.id, getStatus}) == nil {
			groups = append(groups, strconv.Quote(m.group))
		}
	}
	slices.Sort(groups)
	if groups = slices.Compact(groups); len(groups) == 0 {
		return nil
	}
	if len(groups) > listedMax {
		groups = append(groups[:listedMax], "...")
	}
	return fmt.Appendf(nil, "no member of group %q is running at %s; groups there: %s", group,
		t.cfg.Address, strings.Join(groups, ", "))
}

// request checks a request, and passes it to the raft actor or rejects it.
func (r *caller) request(to *member, process actor.Process, m *actorMessage) {
	t := r.conn.t
	var sender *actor.PID
	if m.from != "" {
		sender = r.pid(m.from, m.requestID)
	}
	request, err := DecodeRequest(m.name, m.data)
	if named, ok := request.(interface{ GetSubscriber() *actor.PID }); ok &&
		named.GetSubscriber() != nil {
		err = errors.New("another system must send the subscriber as the sender")
	}
	if err == nil {
		err = t.cfg.Authorize(r.conn.identity, Request{to.group, to.id, request})
	}
	if err == nil {
		process.SendUserMessage(t.localPID(m.to, 0),
			&actor.MessageEnvelope{Message: request, Sender: sender})
		return
	}
	t.metrics.drop(dropNotAuthorized, 1)
	if sender != nil {
		r.SendUserMessage(sender, NewRejected(request, "DENIED", "NOT_APPLIED", err.Error()))
	}
}

// Check returns an error if another system must not send a request to a raft actor.
func (t *Transport) Check(from Identity, to string, request proto.Message) error {
	m := t.memberNamed(to)
	if m == nil {
		return fmt.Errorf("there is no member %s in this system", to)
	}
	return t.cfg.Authorize(from, Request{m.group, m.id, request})
}

// A Request is a request of an actor or client in another system to a raft actor.
type Request struct {
	// Group and Member are the receiver.
	Group  string
	Member node.ID
	// Message is the request, for example a *raft.Propose.
	Message proto.Message
}

// memberNamed returns the member with the name of a raft actor, or nil. Id 0 is any member of the
// group.
func (t *Transport) memberNamed(name string) *member {
	path := strings.Split(name, "/")
	if len(path) != 3 || path[0]+"/" != raftPrefix {
		return nil
	}
	id, err := strconv.ParseUint(path[2], 10, 64)
	if err != nil {
		return nil
	}
	if id != 0 {
		return t.member(path[1], node.ID(id))
	}
	members := t.allMembers()
	k := slices.IndexFunc(members, func(m *member) bool { return m.group == path[1] })
	if k < 0 {
		return nil
	}
	return members[k]
}

var errFull = errors.New("the client does not read its replies")

func (r *caller) reply(m *actorMessage) { r.put(m.item()) }

func (r *caller) put(i item) {
	if !r.conn.queue.put(i, true) {
		r.conn.close(errFull)
	}
}

// SendUserMessage implements [actor.Process]. A client that does not read its replies loses the
// connection.
func (r *caller) SendUserMessage(pid *actor.PID, posted any) {
	message, ok := actor.UnwrapEnvelopeMessage(posted).(proto.Message)
	if !ok {
		return
	}
	size := proto.Size(message)
	if size > r.conn.itemBytesMax() {
		message = NewRejected(message, "TOO_LARGE", "UNKNOWN",
			fmt.Sprintf("the reply has %d bytes, and the client's system accepts %d", size,
				r.conn.itemBytesMax()))
		size = proto.Size(message)
	}
	i := (&actorMessage{to: pid.Id, requestID: pid.RequestId}).item()
	i.reply, i.bytes = message, i.bytes+size
	r.put(i)
}

// SendSystemMessage implements [actor.Process].
func (r *caller) SendSystemMessage(pid *actor.PID, message any) {
	m := &actorMessage{to: pid.Id}
	switch message := message.(type) {
	case *actor.Watch:
		m.kind, m.from = watchMessage, message.Watcher.Id
		r.mu.Lock()
		closed := r.closed
		if !closed {
			r.watchers[watch{m.from, m.to}] = message.Watcher
		}
		r.mu.Unlock()
		if closed {
			r.sendSystem(m.from, &actor.Terminated{
				Who: pid,
				Why: actor.TerminatedReason_AddressTerminated,
			})
			return
		}
	case *actor.Unwatch:
		m.kind, m.from = unwatchMessage, message.Watcher.Id
		r.forgetWatcher(watch{m.from, m.to})
	case *actor.Terminated:
		m.kind, m.from = terminatedMessage, message.Who.Id
	default:
		return
	}
	r.reply(m)
}

// forgetWatcher reports whether there was such a watch.
func (r *caller) forgetWatcher(w watch) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, exists := r.watchers[w]
	delete(r.watchers, w)
	return exists
}

// Stop implements [actor.Process]. It does nothing: nothing here may stop the actor.
func (*caller) Stop(*actor.PID) {}
