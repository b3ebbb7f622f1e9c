package link

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/remote/internal/watches"
)

// A localActor is the process for a local actor that is addressed by a different PID than the
// registry's: with another address of this system, or with member id 0. It looks the actor up for
// each message, because a PID caches its process.
type localActor struct{ router *router }

// find returns the actor, and the name under which it is registered.
func (l localActor) find(pid *actor.PID) (actor.Process, string) {
	name := pid.Id
	if member, ok := ParseName(name); ok && member.ID == 0 {
		name = ""
		if t := l.router.members.Load(); t != nil {
			name = t.ActorName(pid.Id)
		}
	}
	if process, exists := l.router.system.ProcessRegistry.GetLocal(name); exists && name != "" {
		return process, name
	}
	return missingActor{l.router.system}, name
}

// SendUserMessage implements [actor.Process].
func (l localActor) SendUserMessage(pid *actor.PID, message any) {
	process, _ := l.find(pid)
	process.SendUserMessage(pid, message)
}

// SendSystemMessage implements [actor.Process]. Watches are recorded in the transport's table, so
// that the Terminated message names the PID that was watched.
func (l localActor) SendSystemMessage(pid *actor.PID, message any) {
	process, name := l.find(pid)
	if t := l.router.members.Load(); t != nil {
		switch m := message.(type) {
		case *actor.Watch:
			if t.Watches.Add(l, m.Watcher, pid, name) == nil {
				return
			}
		case *actor.Unwatch:
			t.Watches.Remove(l, m.Watcher, pid)
		}
	}
	process.SendSystemMessage(pid, message)
}

// Stop implements [actor.Process].
func (l localActor) Stop(pid *actor.PID) {
	process, _ := l.find(pid)
	process.Stop(pid)
}

// A missingActor is like the dead letter process, but it does not run the application's handlers on
// the sender's goroutine.
type missingActor struct{ system *actor.ActorSystem }

// SendUserMessage implements [actor.Process].
func (m missingActor) SendUserMessage(pid *actor.PID, message any) {
	delivery.SendDeadLetter(m.system, pid, message)
}

// SendSystemMessage implements [actor.Process].
func (m missingActor) SendSystemMessage(pid *actor.PID, message any) {
	if watch, ok := message.(*actor.Watch); ok {
		watches.Notify(m.system, watch.Watcher, pid, actor.TerminatedReason_NotFound)
	}
}

// Stop implements [actor.Process]. It does nothing.
func (missingActor) Stop(*actor.PID) {}

var _ hooks.EndedSender = missingActor{}

// HasEnded implements [hooks.EndedSender].
func (missingActor) HasEnded() {}
