package askqueue

import (
	"context"

	"example.com/raftactor/internal/platform/reenter"
)

// An Asker is the actor that has sent a command. The zero value stands for a goroutine.
//
// The timeout of Ask is there for a caller that waits. A job that has sent its commands, and then
// closes the client with ample time, wants them applied. So while such a Close sees progress, the
// timeout does not end the commands that have no callback, or whose actor has ended.
type Asker struct{ instance *reenter.Instance }

// noCallback stands in for the instance of an actor that has passed no callback.
var noCallback = new(reenter.Instance)

// AskerOf returns the asker whose callback belongs to an instance. That is nil without a callback.
func AskerOf(instance *reenter.Instance) Asker {
	if instance == nil {
		return Asker{noCallback}
	}
	return Asker{instance}
}

// IsActor reports whether the command is one of Ask.
func (a Asker) IsActor() bool { return a.instance != nil }

// IsGone reports whether the command is one of Ask, and no callback will get its outcome.
func (a Asker) IsGone() bool {
	return a.instance == noCallback || a.instance != nil && a.instance.Life().Err() != nil
}

// Limit returns the context that ends a command: its own, or one that is never done.
func (q *Queue) Limit(own context.Context, a Asker) context.Context {
	if q.patient.Load() > 0 && a.IsGone() {
		return context.Background()
	}
	return own
}
