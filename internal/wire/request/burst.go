package request

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/platform/bundle"
)

// A Burst carries concurrent commands of one session in one request, and is that request's
// [Responder].
//
// # The problem
//
// Under load, most of a call's time goes into its own request: the client builds it, and the
// mailbox, the raft actor and the applier each handle it, in memory that is in no cache. Yet most
// of a request exists for retries and failures, which few commands meet.
//
// # The mechanism
//
// While many calls are in flight, a client adds each further command to the request that it has
// sent last, as long as that request waits at the end of the member's mailbox. So no command waits
// for another. The burst then takes the path of one request, to the applier or through the leader,
// and each command gets its reply as soon as it is applied. Limits, deadlines and metrics apply to
// each command.
//
// Only the usual case is handled for the burst as a whole. In any other case, the burst becomes
// ordinary requests, its parts, and the ordinary rules decide:
//
//   - The client dissolves a burst when a command gets a rejection or a reply out of order, when a
//     context ends, and before a reply can be overdue. The parts are in flight with their first
//     attempt, and get the replies that the burst has yet to deliver.
//   - A member splits a burst that it has not yet appended or forwarded, if it cannot do so for all
//     commands alike. It handles the parts in place of the burst.
//
// The client's side is in ../client/burst.go, the member's in ../dispatch/burst.go, and the way
// from a follower to its leader in forwardburst.go.
type Burst struct {
	Sender BurstSender
	// Commands have consecutive sequences. The sender may append to them until [Request.Seal].
	Commands []BurstCommand
	// Bundle counts the commands in the member's mailbox.
	Bundle bundle.Bundle
	// AdmittedAt is the tick of the admission. Accepted is the number of commands, from the first
	// one on, that are in the log. The raft actor sets both.
	AdmittedAt int64
	Accepted   int

	// bytes is the size of all commands in memory, or zero before Seal.
	bytes int
	// usage is the Usage that counts the commands, or nil before the admission.
	usage *Usage
	// answered and released count the commands with those flags.
	answered, released atomic.Int32
	// isBroken is true once the sender has dissolved the burst, or a command has been rejected.
	isBroken atomic.Bool
}

// A BurstCommand contains the fields of a [Request] that differ between the commands of a [Burst].
type BurstCommand struct {
	Payload   []byte
	Timeout   time.Duration
	Version   uint32
	IsChecked bool

	isAnswered, isReleased atomic.Bool
}

// A BurstSender is the source of a [Burst]. Its methods are safe for concurrent use.
type BurstSender interface {
	// Seal ends the adding of commands.
	Seal()
	// Parts returns an ordinary request for each command. It is nil for a command that has a
	// result.
	Parts() []*Request
	// OnCommandReply gets the reply to the command at position k, at most once.
	OnCommandReply(k int, r Reply)
}

const (
	// BurstMax limits the commands of a burst.
	BurstMax = 128
	// BurstCommandBytesMax is the size of the largest command in a burst, without its header.
	BurstCommandBytesMax = 512
)

// Burst returns the commands that the request carries, or nil.
func (c *Request) Burst() *Burst {
	b, _ := c.Responder.(*Burst)
	return b
}

// Bundle implements [bundle.Carrier].
func (c *Request) Bundle() *bundle.Bundle {
	if b := c.Burst(); b != nil {
		return &b.Bundle
	}
	return nil
}

// Break records that the commands no longer share their fate. The sender calls it when it
// dissolves the burst.
func (b *Burst) Break() { b.isBroken.Store(true) }

// IsIntact reports whether a member may still handle the burst as a whole.
func (b *Burst) IsIntact() bool { return !b.isBroken.Load() }

// Seal ends the growth of the request's burst. The request's Timeout becomes the shortest one of
// its commands.
func (c *Request) Seal() {
	b := c.Burst()
	b.Sender.Seal()
	for k := range b.Commands {
		command := &b.Commands[k]
		b.bytes += command.bytes()
		c.Timeout = min(c.Timeout, command.Timeout)
	}
}

func (c *BurstCommand) bytes() int { return BytesMin + len(c.Payload) }

// Split ends a request with a burst, and returns a request for each command without a reply.
func (c *Request) Split() (parts []*Request) {
	c.Release()
	if c.Answered.Swap(true) {
		return nil
	}
	b := c.Burst()
	for k, part := range b.Sender.Parts() {
		if command := &b.Commands[k]; !command.isAnswered.Load() && !part.Answered.Load() {
			if command.IsChecked {
				part.Version, part.HasVersion, part.IsChecked = command.Version, true, true
			}
			parts = append(parts, part)
		}
	}
	return parts
}

// OnReply implements [Responder]. A rejection of the whole request applies to each command that has
// no reply yet.
func (b *Burst) OnReply(c *Request, r Reply) {
	b.Sender.Seal() // the request may come from the mailbox
	for k := range b.Commands {
		c.AnswerCommand(k, &r)
	}
}

// OnStranded implements [Repeater].
func (b *Burst) OnStranded(c *Request) {
	if repeater, ok := b.Sender.(Repeater); ok {
		repeater.OnStranded(c)
	}
}

// AnswerCommand is [Request.Answer] for the command at position k in the request's burst.
func (c *Request) AnswerCommand(k int, r *Reply) {
	if !c.markAnswered(k) {
		return
	}
	switch {
	case c.member == nil:
	case r.Rejected != nil:
		c.member.RecordRejected(r.Rejected.Code)
	case c.Admitted != 0 && (k == 0 || c.member.HasMetrics()):
		c.member.RecordProposal(c.Admitted)
	}
	c.deliverCommand(k, r)
}

// markAnswered reports whether the command at position k had no reply. The last command ends the
// request.
func (c *Request) markAnswered(k int) bool {
	b := c.Burst()
	if b.Commands[k].isAnswered.Swap(true) {
		return false
	}
	if int(b.answered.Add(1)) == len(b.Commands) {
		c.Answered.Store(true)
	}
	return true
}

func (c *Request) deliverCommand(k int, r *Reply) {
	b := c.Burst()
	if r.Rejected != nil {
		b.Break()
	}
	if k >= b.Accepted { // otherwise the applier releases it
		c.ReleaseCommand(k)
	}
	b.Sender.OnCommandReply(k, *r)
}

// ReleaseCommand is [Request.Release] for the command at position k in the request's burst.
func (c *Request) ReleaseCommand(k int) {
	b := c.Burst()
	if b.usage == nil || b.Commands[k].isReleased.Swap(true) {
		return
	}
	b.usage.Requests.Add(-1)
	b.usage.Bytes.Add(-int64(b.Commands[k].bytes()))
	if int(b.released.Add(1)) == len(b.Commands) {
		c.usage.Store(nil)
	}
}

// DropCanceled marks the commands of a broken burst as answered whose client has canceled them. It
// reports whether the burst contains answered commands that are not released yet.
func (c *Request) DropCanceled() (hasUnreleased bool) {
	b := c.Burst()
	for k, part := range b.Sender.Parts() {
		if part != nil && part.Answered.Load() {
			c.markAnswered(k)
		}
	}
	return b.released.Load() < b.answered.Load()
}

// ReleaseAnswered releases the commands of the request's burst that have a reply, or were canceled.
func (c *Request) ReleaseAnswered() {
	b := c.Burst()
	for k := range b.Commands {
		if b.Commands[k].isAnswered.Load() {
			c.ReleaseCommand(k)
		}
	}
}

// Plus returns the order of the command at position k in a burst that begins with o.
func (o Order) Plus(k int) Order {
	if o.Number == 0 || k == 0 {
		return o
	}
	return Order{o.Stream, o.Number + uint64(k), o.Number + uint64(k-1)}
}
