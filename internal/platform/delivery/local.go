package delivery

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
)

// An actor system can have several addresses: the address of Proto.Actor's remoting, the address of
// its members' port, and former addresses. The process registry knows only one, and remoting
// replaces it when it starts. The functions here know all of them.

// NoAddress is the address of an actor system without a port.
const NoAddress = "nonhost"

// ports lists the current and former addresses on which an actor system has listened for Raft
// members. A ports value is immutable.
type ports struct {
	current string // empty while there is no port
	all     []string
}

var currentPorts = persystem.NewSlot[atomic.Pointer[ports]](nil)

func portsOf(system *actor.ActorSystem) ports {
	if current := currentPorts.Find(system); current != nil {
		if p := current.Load(); p != nil {
			return *p
		}
	}
	return ports{}
}

// SetMemberAddress records the address of the members' port, or "" when the port is closed. Calls
// for one actor system must not be concurrent.
func SetMemberAddress(system *actor.ActorSystem, address string) {
	all := portsOf(system).all
	if address != "" && !slices.Contains(all, address) {
		all = append(slices.Clip(all), address)
	}
	currentPorts.Of(system).Store(&ports{address, all})
}

// IsMemberAddress reports whether an address is the current or a former address of the members'
// port.
func IsMemberAddress(system *actor.ActorSystem, address string) bool {
	return slices.Contains(portsOf(system).all, address)
}

// Address returns the address for the PID of a new member: remoting's address or, without remoting,
// the address of the members' port.
func Address(system *actor.ActorSystem) string {
	address := system.Address()
	if address == NoAddress || IsMemberAddress(system, address) {
		return cmp.Or(portsOf(system).current, address)
	}
	return address
}

// WithAddress sets the address in an actor's PID to the result of [Address], before the actor
// starts.
func WithAddress() actor.PropsOption {
	return actor.WithOnInit(func(ctx actor.Context) {
		ctx.Self().Address = Address(ctx.ActorSystem())
	})
}

// IsLocal reports whether a PID belongs to an actor system. A different system may have taken over
// one of this system's former addresses. The PID of a Raft member at a former address therefore
// counts as local only if that member exists here.
func IsLocal(system *actor.ActorSystem, pid *actor.PID) bool {
	if pid.Address == NoAddress || pid.Address == system.Address() {
		return true
	}
	p := portsOf(system)
	if !slices.Contains(p.all, pid.Address) {
		return false
	}
	_, exists := system.ProcessRegistry.GetLocal(pid.Id)
	return exists || pid.Address == p.current || !strings.HasPrefix(pid.Id, "raft/")
}

// Find returns the process of a PID. pid may be nil. Unlike the process registry, Find recognizes a
// missing local actor under any of the system's addresses.
func Find(system *actor.ActorSystem, pid *actor.PID) (process actor.Process, exists bool) {
	if pid != nil && IsLocal(system, pid) {
		return system.ProcessRegistry.GetLocal(pid.Id)
	}
	return system.ProcessRegistry.Get(pid)
}

// A LimitedProcess passes messages to actors in other systems, which limit their size.
type LimitedProcess interface {
	// MessageBytesMax returns the size limit for messages to an actor, or zero if it is unknown.
	MessageBytesMax(*actor.PID) int
}
