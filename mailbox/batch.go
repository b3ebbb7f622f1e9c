package mailbox

import "slices"

// A Batch contains the messages that an actor receives in one turn, that is, in one call of
// Receive: those that were waiting in each lane, within the limits of [Options]. At least one lane
// is not empty.
//
// An element is a message as it was posted: bare, or in an *actor.MessageEnvelope if it has a
// sender or a header. [actor.UnwrapEnvelope], [actor.UnwrapEnvelopeMessage] and
// [actor.UnwrapEnvelopeSender] accept either. The actor's context knows only the batch, so Sender,
// Respond, Forward, Stash and ReenterAfter are of no use in a turn: reply to the element's sender
// instead.
//
// The mailbox owns the batch and its slices, which are valid until Receive returns. It does not
// modify the messages. If Receive panics, the batch is not delivered again.
type Batch struct {
	Control  []any
	Peer     []any
	Requests []any
}

// Len returns the number of messages in all lanes.
func (b *Batch) Len() int { return len(b.Control) + len(b.Peer) + len(b.Requests) }

func (b *Batch) clone() *Batch {
	return &Batch{
		Control:  slices.Clone(b.Control),
		Peer:     slices.Clone(b.Peer),
		Requests: slices.Clone(b.Requests),
	}
}
