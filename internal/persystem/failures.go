package persystem

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// A Failure stands for a group whose last member in an actor system has failed.
type Failure struct {
	Group  string
	Member uint64
	// IsDeleted asks the other processes whether the group has been deleted since.
	IsDeleted func(context.Context) bool
}

// Failures has the failed groups of an actor system. It is safe for concurrent use.
type Failures struct {
	mu      sync.Mutex
	byGroup map[string]*Failure // guarded by mu
}

var failures = NewSlot(func(*actor.ActorSystem) *Failures {
	return &Failures{byGroup: map[string]*Failure{}}
})

// FailuresOf returns the failed groups of an actor system.
func FailuresOf(system *actor.ActorSystem) *Failures { return failures.Of(system) }

// Add records a failure.
func (f *Failures) Add(failure *Failure) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byGroup[failure.Group] = failure
}

// Clear forgets the failure of a group that is opened again.
func (f *Failures) Clear(group string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.byGroup, group)
}

// Remove forgets a failure, but no later one of its group.
func (f *Failures) Remove(failure *Failure) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byGroup[failure.Group] == failure {
		delete(f.byGroup, failure.Group)
	}
}

// All returns the failures, in the order of their groups.
func (f *Failures) All() []*Failure {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.SortedFunc(maps.Values(f.byGroup), func(a, b *Failure) int {
		return strings.Compare(a.Group, b.Group)
	})
}
