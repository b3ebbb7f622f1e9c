package admin

import (
	"context"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	local "example.com/raftactor/internal/member"
)

// A groupSet contains the groups that a handler serves. It is safe for concurrent use.
type groupSet struct {
	// system is the actor system whose groups the set follows, or nil. It is set before the handler
	// serves.
	system *actor.ActorSystem

	mu sync.Mutex
	// byName contains a watcher for each member in this process. Only a group of
	// raftactor.OpenLocal has more than one, and the first serves the group's page. Guarded by mu.
	byName map[string][]*watcher
}

func newGroupSet() *groupSet { return &groupSet{byName: map[string][]*watcher{}} }

// follow adds and removes the groups of an actor system as they open and close, until stop.
func (s *groupSet) follow(system *actor.ActorSystem) (stop func()) {
	s.system = system
	return local.Observe(system, func(m *local.Member) {
		w := &watcher{group: m, followed: m}
		s.add(w)
		s.remove(m.Name(), func(earlier *watcher) bool {
			return earlier != w && isClosed(earlier.group.Done()) &&
				earlier.followed.Failure() == nil // stopped without a failure, and now replaced
		})
		context.AfterFunc(m.Present(), func() { s.remove(m.Name(), (*watcher).isGone) })
	})
}

func (s *groupSet) add(w *watcher) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byName[w.group.Name()] = append(s.byName[w.group.Name()], w)
}

func (s *groupSet) remove(name string, matches func(*watcher) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byName[name] = slices.DeleteFunc(s.byName[name], matches); len(s.byName[name]) == 0 {
		delete(s.byName, name)
	}
}

// count returns the number of groups.
func (s *groupSet) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byName)
}

// find returns the watcher of a group, or nil. An empty name stands for any group.
func (s *groupSet) find(name string) *watcher {
	s.mu.Lock()
	defer s.mu.Unlock()
	if name == "" {
		for name = range s.byName {
			break
		}
	}
	for _, w := range s.byName[name] {
		if !w.isGone() {
			return w
		}
	}
	return nil
}

// onePerGroup returns a watcher for each group, in any order.
func (s *groupSet) onePerGroup() (all []*watcher) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, members := range s.byName {
		all = append(all, members[0])
	}
	return all
}

// members returns a watcher for each member, in any order.
func (s *groupSet) members() (all []*watcher) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, members := range s.byName {
		all = append(all, members...)
	}
	return all
}
