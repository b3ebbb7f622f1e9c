package value

import (
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// encodeWithin is EncodeCommand, but gives up at a size that the receiver would certainly reject.
// It calls receiverLimit only if the encoding exceeds usualBytesMax, because a client may have to
// connect to a member to learn the limit.
func (e *Encoding) encodeWithin(
	v any, usualBytesMax int, receiverLimit func() int,
) ([]byte, error) {
	if e.own != nil {
		return e.EncodeCommand(v)
	}
	data, err := e.settings.MarshalCommandWithin(v, usualBytesMax)
	if !errors.Is(err, codec.ErrTooLarge) {
		return data, invalid(err)
	}
	limit := receiverLimit()
	if limit > usualBytesMax {
		data, err = e.settings.MarshalCommandWithin(v, limit)
		if !errors.Is(err, codec.ErrTooLarge) {
			return data, invalid(err)
		}
	}
	rejected := &raft.Rejected{
		Code: raft.Code_TOO_LARGE, Outcome: raft.Outcome_NOT_APPLIED,
		Detail: fmt.Sprintf("the encoding exceeds the limit of %d bytes: split the request, or "+
			"raise Limits.CommandBytesMax on all members", limit),
	}
	return nil, rejected.Err()
}

func (l *local) commandBytesMax() int { return l.machine.cfg.CommandBytesMax }

// commandBytesMax returns the limit of the connected members, which may exceed the client's.
func (r *remote) commandBytesMax() int { return r.group.RequestBytesMax() }
