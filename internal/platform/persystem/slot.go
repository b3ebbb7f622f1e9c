// Package persystem stores the state that the members and clients of one actor system share.
//
// A process may have several actor systems, and a test may have them in different bubbles of
// testing/synctest, so none of this state can be global. Each package declares a [Slot] for its
// part. One record per system holds the values of all slots, and is freed with that system.
package persystem

import (
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"
)

// A Slot has one value of type T for each actor system. It is safe for concurrent use.
type Slot[T any] struct {
	index  int
	create func(*actor.ActorSystem) *T
}

// A record holds the values of all slots for one actor system.
type record struct{ cells []cell }

// A cell holds the value of a slot, once it has been created.
type cell struct {
	creating sync.Once
	value    atomic.Value
}

var (
	recordID    = extensions.NextExtensionID()
	registering sync.Mutex
	slotCount   int // constant after package initialization
)

// NewSlot returns a slot. Call it only to initialize a package-level variable. create makes a
// system's value when the value is first needed, and may use other slots. If it is nil, the value
// begins as zero.
func NewSlot[T any](create func(*actor.ActorSystem) *T) Slot[T] {
	if create == nil {
		create = func(*actor.ActorSystem) *T { return new(T) }
	}
	slotCount++
	return Slot[T]{slotCount - 1, create}
}

// Of returns the value of a system.
func (s Slot[T]) Of(system *actor.ActorSystem) *T {
	c := &recordOf(system).cells[s.index]
	c.creating.Do(func() { c.value.Store(s.create(system)) })
	return c.value.Load().(*T)
}

// Find returns the value of a system, or nil if it has not been created yet. It takes no lock, so
// it is cheap enough to call for each message. The system's first call of Of must not be concurrent
// with it.
func (s Slot[T]) Find(system *actor.ActorSystem) *T {
	r, ok := system.Extensions.Get(recordID).(*record)
	if !ok {
		return nil
	}
	value, _ := r.cells[s.index].value.Load().(*T)
	return value
}

// ExtensionID makes the record an extension of its actor system.
func (*record) ExtensionID() extensions.ExtensionID { return recordID }

func recordOf(system *actor.ActorSystem) *record {
	registering.Lock()
	defer registering.Unlock()
	r, ok := system.Extensions.Get(recordID).(*record)
	if !ok {
		r = &record{make([]cell, slotCount)}
		system.Extensions.Register(r)
	}
	return r
}
