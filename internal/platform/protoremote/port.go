package protoremote

import (
	"crypto/x509"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/platform/persystem"
)

// A Port has the rules for the senders that reach one actor system through its remoting. The rules
// may change while streams are open, because the library and remoting start in any order. It is
// safe for concurrent use.
type Port struct {
	system *actor.ActorSystem
	// Guard is set while the connections of the system's members and clients have TLS.
	Guard atomic.Pointer[Guard]
	// HasGrains is true if the system belongs to a cluster. Any name may then be a grain's.
	HasGrains atomic.Bool
	// Transport is set once the system has a transport over remoting. The function reports whether
	// a process belongs to that transport or to its members, which the Guard does not protect.
	Transport atomic.Pointer[func(name string) bool]
	// Trim may be set. The function removes the messages of unknown types from a container, such as
	// the batch of a topic, and reports whether the rest is to be delivered.
	Trim atomic.Pointer[func(container proto.Message) bool]

	// warning throttles the warnings about the faults of peers, such as an unknown type.
	warning rate.Sometimes
}

// A Guard protects the library's actors from the senders that lack the rights of a member.
type Guard struct {
	// IsInsecure gives a sender without a verified certificate the rights of a client.
	IsInsecure bool
	// NewFilter returns the filter for a stream from an address, or nil if its sender has all
	// rights. chains are the verified chains of the sender's certificate, if it has any.
	NewFilter func(from string, chains [][]*x509.Certificate) Filter
	// OnRejected is called for each stream that is closed with [ErrNoCertificate].
	OnRejected func(from string)
}

// A Filter sees the messages of one stream.
type Filter interface {
	// Apply removes the messages that remoting must not deliver.
	Apply(*remote.MessageBatch)
	// Close is called when the filter gets no further batch.
	Close()
}

// ErrNoCertificate is the reason for which a Guard denies a sender.
var ErrNoCertificate = errors.New("the members have TLS, but the sender has shown remoting no " +
	"verified certificate: share the members' port with remoting, or give remoting mutual TLS; " +
	"in a protected network, set InsecureRemoting (RAFTACTOR_INSECURE_REMOTING=true) at the " +
	"members")

// allPorts contains a weak.Pointer to each Port. A stream knows only the ID of its system.
var allPorts sync.Map

var ports = persystem.NewSlot(func(system *actor.ActorSystem) *Port {
	p := &Port{system: system, warning: rate.Sometimes{Interval: time.Second}}
	key := weak.Make(p)
	allPorts.Store(key, true)
	runtime.AddCleanup(p, func(key weak.Pointer[Port]) { allPorts.Delete(key) }, key)
	return p
})

// PortOf returns the port of an actor system, which need not have remoting.
func PortOf(system *actor.ActorSystem) *Port { return ports.Of(system) }

// findPort returns nil if PortOf has not been called for the system with an ID.
func findPort(systemID string) *Port {
	for key := range allPorts.Range {
		if p := key.(weak.Pointer[Port]).Value(); p != nil && p.system.ID == systemID {
			return p
		}
	}
	return nil
}

// NeedsCertificates reports whether the port serves no sender without a verified certificate.
func (p *Port) NeedsCertificates() bool {
	guard := p.Guard.Load()
	return guard != nil && !guard.IsInsecure && p.HasGrains.Load()
}

// IsOfTransport reports whether a process belongs to a transport over remoting, or to its members.
func (p *Port) IsOfTransport(name string) bool {
	isOfTransport := p.Transport.Load()
	return isOfTransport != nil && (*isOfTransport)(name)
}
