package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// FirstPartBytes is the size of a stream's first part. The first part is the reply to an
	// ordinary request, which a client repeats when it is late.
	FirstPartBytes   = 64 << 10
	firstWindowBytes = partsPerWindow * FirstPartBytes
	// InflightMax limits the requests of a reader. Within one process, a few are enough.
	InflightMax, localInflightMax = WindowBytesMax / PartBytesMax, 4

	// probeInterval is the silence after which a reader checks for lost parts.
	probeInterval = 2 * time.Second
	// retryPause is the time before a rejected request is repeated.
	retryPause = 100 * time.Millisecond
	// IdleMax is the time without progress after which both sides abandon a stream.
	IdleMax = time.Minute
)

var errIdle = fmt.Errorf("%w: no progress for %v", raftpb.ErrNotApplied, IdleMax)

// Config describes the rest of a stream, after its first part.
type Config struct {
	System *actor.ActorSystem
	Member *actor.PID
	// Closed is a channel that ends the stream with ErrClosed when it is closed.
	Closed <-chan struct{}
	// First is the first part.
	First []byte
	// OutageMin is the time for which the reader waits for a member that it cannot reach. It waits
	// at least as long as it has already been reading, since starting over would cost that time.
	OutageMin time.Duration

	// Encode returns the message for a request. Decode converts each reply, other than a rejection, to
	// a part.
	Encode func(Request) proto.Message
	Decode func(reply any) (Part, error)
	// End is sent to the member when the stream ends, unless it is nil.
	End proto.Message
	// Recycle gets the data of each part after its use, unless it is nil.
	Recycle func([]byte)
}

// ErrClosed reports that [Config.Closed] is closed.
var ErrClosed = errors.New("the client is closed")

// A Reader reads a stream from a member. It ends with its context, at its first error, after
// IdleMax without progress, and with Close. It is not safe for concurrent use.
type Reader struct {
	cfg    Config
	ctx    context.Context
	cancel func()
	idle   *time.Timer
	inbox  inbox
	name   string // of the inbox

	// part is the latest part, and unread is what the caller has not read of it. err is the error
	// to return after it.
	part, unread []byte
	err          error

	// inflights are the requests for the bytes from done up to requested, in order.
	inflights       []*inflight
	done, requested int64
	inflightMax     int
	window          Window
	lastID          uint32
	// firstProbeID is the request ID of the first probe since the last progress, or zero. A probe is a
	// small request whose reply shows that earlier replies are lost.
	firstProbeID uint32

	startedAt, progressAt time.Time
	// probeAt is the time of the next probe. retryAt, unless it is zero, ends a pause of requests.
	probeAt, retryAt time.Time
}

// An inflight is a request whose part the caller has not got yet.
type inflight struct {
	Request
	id        uint32
	startedAt time.Time
	isSent    bool
	// reply is the part or the final rejection. It is nil until one of them has arrived.
	reply any
}

// NewReader returns the stream that begins with cfg.First.
func NewReader(ctx context.Context, cfg Config) *Reader {
	now, first := time.Now(), int64(len(cfg.First))
	r := &Reader{
		cfg: cfg, inbox: make(inbox, 4*InflightMax), unread: cfg.First,
		done: first, requested: first, inflightMax: InflightMax,
		window:    NewWindow(firstWindowBytes),
		startedAt: now, progressAt: now, probeAt: now.Add(probeInterval),
	}
	if delivery.IsLocal(cfg.System, cfg.Member) {
		r.inflightMax = localInflightMax
	}
	var remove func()
	r.name, remove = r.inbox.register(cfg.System, cfg.Member.Address)
	ctx, cancel := context.WithCancelCause(ctx)
	r.ctx, r.idle = ctx, time.AfterFunc(IdleMax, func() { cancel(errIdle) })
	r.cancel = sync.OnceFunc(func() {
		cancel(nil)
		r.idle.Stop()
		remove()
		if cfg.End != nil { // it has no sender, so it overtakes the queued requests
			delivery.Post(cfg.System, cfg.Member, cfg.End)
		}
	})
	context.AfterFunc(ctx, r.cancel)
	return r
}

// Read implements [io.Reader].
func (r *Reader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		if r.err = r.nextPart(); r.err != nil {
			r.Close()
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// Close frees the resources of the stream, including those at the member.
func (r *Reader) Close() { r.cancel() }

// nextPart waits for the next part. With the last one, it returns io.EOF.
func (r *Reader) nextPart() error {
	for r.sendRequests(); r.inflights[0].reply == nil; r.sendRequests() {
		if err := r.wait(); err != nil {
			return err
		}
	}
	first := r.inflights[0]
	r.inflights[0], r.inflights = nil, r.inflights[1:]
	if rejected, ok := first.reply.(*raftpb.Rejected); ok {
		return rejected.Err()
	}
	part, err := r.cfg.Decode(first.reply)
	if err != nil {
		return err
	}
	if r.cfg.Recycle != nil {
		r.cfg.Recycle(r.part)
	}
	switch size := int64(len(part.Data)); {
	case size > first.Bytes, size < first.Bytes && !part.IsLast:
		return fmt.Errorf("got %d bytes at offset %d, want %d", size, first.Offset, first.Bytes)
	case part.IsLast:
		r.unread = part.Data
		return io.EOF
	}
	r.part, r.unread, r.done = part.Data, part.Data, r.done+first.Bytes
	r.window.OnConsumed(first.Bytes, time.Since(first.startedAt))
	r.idle.Reset(IdleMax)
	return nil
}

// sendRequests fills the window, and repeats the requests that are lost.
func (r *Reader) sendRequests() {
	for len(r.inflights) < r.inflightMax && r.requested-r.done < r.window.Bytes() {
		bytes := r.window.PartBytes()
		r.lastID++
		r.inflights = append(r.inflights, &inflight{
			Offset: r.requested, Bytes: bytes,
			id: r.lastID, startedAt: time.Now(),
		})
		r.requested += bytes
	}
	for _, f := range r.inflights {
		if !f.isSent && f.reply == nil && r.retryAt.IsZero() {
			f.isSent, f.Done, r.probeAt = true, r.done, time.Now().Add(probeInterval)
			r.send(f.id, r.cfg.Encode(f.Request))
		}
	}
}

func (r *Reader) send(id uint32, message proto.Message) {
	sender := &actor.PID{Address: r.cfg.System.Address(), Id: r.name, RequestId: id}
	envelope := &actor.MessageEnvelope{Message: message, Sender: sender}
	if !delivery.Post(r.cfg.System, r.cfg.Member, envelope) {
		r.inbox.SendUserMessage(sender, &actor.DeadLetterResponse{})
	}
}

// wait handles one reply, or the end of a pause.
func (r *Reader) wait() error {
	if len(r.inbox) > 0 && r.ctx.Err() == nil { // queued replies first: only the caller was slow
		return r.onReply(<-r.inbox)
	}
	until := r.probeAt
	if !r.retryAt.IsZero() {
		until = r.retryAt
	}
	select {
	case m := <-r.inbox:
		return r.onReply(m)
	case <-time.After(time.Until(until)):
		if r.retryAt.IsZero() {
			r.probe()
		}
		r.retryAt, r.probeAt = time.Time{}, time.Now().Add(probeInterval)
		return nil
	case <-r.cfg.Closed:
		return ErrClosed
	case <-r.ctx.Done():
		if context.Cause(r.ctx) == errIdle {
			return errIdle
		}
		return fmt.Errorf("%w: %w", raftpb.ErrNotApplied, r.ctx.Err())
	}
}

// probe sends a request that a member answers at once. Its reply arrives after all replies that are
// already on their way, so any part that is still missing then is lost.
func (r *Reader) probe() {
	if r.lastID++; r.firstProbeID == 0 {
		r.firstProbeID = r.lastID
	}
	r.send(r.lastID, &raftpb.GetStatus{})
}

func (r *Reader) onReply(m reply) error {
	rejected := r.rejectionIn(m.message)
	if m.id == 0 || r.firstProbeID != 0 && m.id >= r.firstProbeID && r.find(m.id) == nil {
		r.firstProbeID = 0
		for _, f := range r.inflights {
			f.isSent = false
		}
		return r.pause(rejected)
	}
	switch f := r.find(m.id); {
	case f == nil || f.reply != nil:
	case isTransient(rejected):
		f.isSent = false
		return r.pause(rejected)
	case rejected != nil:
		f.reply = rejected
	default:
		f.reply, r.firstProbeID, r.progressAt = m.message, 0, time.Now()
		r.probeAt = r.progressAt.Add(probeInterval)
	}
	return nil
}

func (r *Reader) find(id uint32) *inflight {
	for _, f := range r.inflights {
		if f.id == id {
			return f
		}
	}
	return nil
}

// pause delays the next requests after a loss. It returns an error if an outage lasts too long.
func (r *Reader) pause(cause *raftpb.Rejected) error {
	isOutage := isTransient(cause) && cause.Code != raftpb.Code_OVERLOADED
	if isOutage && time.Since(r.progressAt) >= max(r.cfg.OutageMin, r.progressAt.Sub(r.startedAt)) {
		return cause.Err()
	}
	if r.retryAt.IsZero() {
		r.retryAt = time.Now().Add(retryPause)
	}
	return nil
}

// rejectionIn returns the rejection that a message stands for, or nil.
func (r *Reader) rejectionIn(message any) *raftpb.Rejected {
	code, detail := raftpb.Code_UNREACHABLE, "lost the connection to "
	switch m := message.(type) {
	case *raftpb.Rejected:
		return m
	case *node.AddressUnreachable:
	case *actor.DeadLetterResponse:
		if m.Target == nil {
			code, detail = raftpb.Code_STOPPED, "the member has stopped at "
		}
	default:
		return nil
	}
	return &raftpb.Rejected{
		Code: code, Outcome: raftpb.Outcome_NOT_APPLIED, Detail: detail + r.cfg.Member.Address,
	}
}

func isTransient(rejected *raftpb.Rejected) bool {
	switch rejected.GetCode() {
	case raftpb.Code_UNREACHABLE, raftpb.Code_DEADLINE, raftpb.Code_OVERLOADED:
		return true
	}
	return false
}
