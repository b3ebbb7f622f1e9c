package link

import (
	"strings"

	"github.com/asynkron/protoactor-go/actor"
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
