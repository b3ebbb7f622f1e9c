package client

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// remoteRequests are the requests of a client to members in other actor systems. A
// [request.Request] cannot leave its actor system, so it is converted to a protobuf message. This
// [actor.Process] is the sender of the messages, and the RequestId of its PID identifies which
// request a reply belongs to. It is safe for concurrent use.
type remoteRequests struct {
	system  *actor.ActorSystem
	id      string
	awaited *awaitedReplies
	// writtenGroup is the id of the last group that is known to have applied a command, or zero.
	writtenGroup atomic.Uint64

	mu     sync.Mutex
	open   map[uint32]remoteRequest // guarded by mu; abandoned ones stay until the next tick
	lastID uint32                   // guarded by mu
	// isAwaited is true while awaited lists this client, which lasts until a tick finds no open
	// request. Guarded by mu.
	isAwaited bool
}

type remoteRequest struct {
	*request.Request
	member *actor.PID
	// group is the group id that was sent with the request, or zero.
	group uint64
}

var _ delivery.DirectProcess = (*remoteRequests)(nil)

func newRemoteRequests(system *actor.ActorSystem, awaited *awaitedReplies) *remoteRequests {
	r := &remoteRequests{
		system: system, id: delivery.RandomName(system, request.RemoteClientName), awaited: awaited,
		open: map[uint32]remoteRequest{},
	}
	system.ProcessRegistry.Add(r, r.id)
	return r
}

// close removes the process.
func (r *remoteRequests) close() {
	r.system.ProcessRegistry.Remove(r.system.NewLocalPID(r.id))
	r.awaited.remove(r)
}

// add registers a request, and returns the PID to use as its sender.
func (r *remoteRequests) add(c remoteRequest) *actor.PID {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.isAwaited {
		r.isAwaited = true
		r.awaited.add(r)
	}
	r.lastID++
	r.open[r.lastID] = c
	return &actor.PID{Address: r.system.Address(), Id: r.id, RequestId: r.lastID}
}

// SendUserMessage receives a reply. It ignores one that belongs to no request, or is of the wrong
// kind.
func (r *remoteRequests) SendUserMessage(sender *actor.PID, message any) {
	r.mu.Lock()
	c, isOpen := r.open[sender.GetRequestId()]
	r.mu.Unlock()
	if !isOpen {
		return
	}
	switch m := actor.UnwrapEnvelopeMessage(message).(type) {
	case *actor.DeadLetterResponse:
		c.Reject(r.system, reject.Undelivered(c.member, m.Target))
	case proto.Message:
		if answer, err := request.DecodeReply(c.Kind, m); err == nil {
			r.remove(sender.GetRequestId())
			if c.Kind == request.Propose && answer.Rejected == nil {
				r.writtenGroup.Store(c.group)
			}
			c.Answer(r.system, answer)
		}
	}
}

func (r *remoteRequests) remove(id uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.open, id)
}

// IsDirect implements [delivery.DirectProcess].
func (*remoteRequests) IsDirect() {}

// SendSystemMessage does nothing: this process watches no actor.
func (*remoteRequests) SendSystemMessage(*actor.PID, any) {}

// Stop does nothing: the client removes the process.
func (*remoteRequests) Stop(*actor.PID) {}

// reject rejects the open requests to address, whose connection is lost. It also removes the
// requests that were answered or abandoned. With an empty address, it does only that.
func (r *remoteRequests) reject(address string) {
	lost := map[uint32]remoteRequest{}
	r.mu.Lock()
	for number, c := range r.open {
		if c.Answered.Load() {
			delete(r.open, number)
		} else if c.member.Address == address {
			lost[number] = c
		}
	}
	if r.isAwaited && len(r.open) == 0 {
		r.isAwaited = false
		r.awaited.remove(r)
	}
	r.mu.Unlock()
	if len(lost) == 0 {
		return
	}
	for _, number := range slices.Sorted(maps.Keys(lost)) {
		c := lost[number]
		c.Reject(r.system, reject.New(raftpb.Code_UNREACHABLE, c.LostOutcome(),
			"lost the connection to %s before a reply", address))
	}
}

// awaitedReplies lists the clients of an actor system that have open remote requests, so that a
// lost connection need not visit all clients. The zero value is ready for use, and safe for
// concurrent use.
type awaitedReplies struct {
	mu sync.Mutex
	// Guarded by mu. The clients are numbered, so that a simulation visits them in the same order.
	clients map[*remoteRequests]uint64
	added   uint64
}

func (a *awaitedReplies) add(r *remoteRequests) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.clients == nil {
		a.clients = map[*remoteRequests]uint64{}
	}
	a.added++
	a.clients[r] = a.added
}

func (a *awaitedReplies) remove(r *remoteRequests) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.clients, r)
}

func (a *awaitedReplies) all() []*remoteRequests {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.SortedFunc(maps.Keys(a.clients), func(x, y *remoteRequests) int {
		return cmp.Compare(a.clients[x], a.clients[y])
	})
}
