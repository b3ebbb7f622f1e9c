package value

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"sync"
	"time"
	"weak"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/value/feed"
)

// A mirror is the copy of the state on which a client's subscription computes results. It is ahead
// of the actor, and cannot go back. So it keeps its latest results in a ring, and outlives the
// subscription: the actor's next instance takes it over.
type mirror struct {
	all  *mirrors
	ring *feed.Ring
	// owner is the latest subscriber. Guarded by the mu of all.
	owner *subscriber
	// lingeringBytes is the size of the state after the owner has ended, or zero. Guarded likewise.
	lingeringBytes int64
	// lock has a token while a subscription uses the fields below.
	lock    chan struct{}
	replica replica
	// isBroken: the replica has failed, perhaps in the middle of a command.
	isBroken bool
}

// mirrors are those of a client, oldest first. The zero value has none. They are safe for
// concurrent use.
type mirrors struct {
	// budget limits the unused mirrors. Each change is reported to it after the release of mu.
	budget *feed.Budget

	mu   sync.Mutex
	list []*mirror // guarded by mu
}

// add returns a new mirror for the commands after an index. It replaces an unused one, so that a
// client never has more copies of the state than it has had subscriptions at once, and all
// those of an earlier group.
func (all *mirrors) add(r *reader, start stateCopy, after raft.Index, owner *subscriber) *mirror {
	m := &mirror{
		all: all, ring: feed.New(0), owner: owner, lock: make(chan struct{}, 1),
		replica: replica{stateCopy: start, reader: r, groupID: owner.groupID},
	}
	m.ring.Skip(hooks.Position{Index: after})
	defer all.budget.Update(all)
	all.mu.Lock()
	defer all.mu.Unlock()
	for k := len(all.list) - 1; k >= 0; k-- {
		if all.list[k].replica.groupID != m.replica.groupID {
			all.remove(k)
		}
	}
	if k := slices.IndexFunc(all.list, (*mirror).isUnused); k >= 0 {
		all.remove(k)
	}
	all.list = append(all.list, m)
	return m
}

// take returns an unused mirror that can continue after a cursor, or nil. Several actors may
// restart at once, also with new PIDs. So it prefers the actor's own, and then the one that is
// least ahead, which leaves the others to actors with a higher index.
func (all *mirrors) take(after cursor, owner *subscriber) (found *mirror) {
	defer all.budget.Update(all)
	all.mu.Lock()
	defer all.mu.Unlock()
	var foundEnd raft.Index
	for _, m := range all.list {
		floor, end := m.ring.Bounds()
		fits := m.isUnused() && after.isOf(m.replica.groupID) &&
			floor <= after.index && after.index <= end
		if fits && m.owner.actor == owner.actor {
			found = m
			break
		}
		if fits && (found == nil || end < foundEnd) {
			found, foundEnd = m, end
		}
	}
	if found != nil {
		found.owner, found.lingeringBytes = owner, 0
	}
	return found
}

// linger keeps the mirror of a subscription that has ended, for the next one.
func (all *mirrors) linger(owner *subscriber) {
	// The subscriber refers to its actor, which the timer must not keep when the mirror is gone.
	ended := weak.Make(owner)
	time.AfterFunc(feed.Linger, func() {
		if owner := ended.Value(); owner != nil {
			all.drop(owner)
		}
	})
	owner.whenEnded(func() { go all.measure(owner) })
}

// measure counts the mirror of an ended subscription in the budget, with its encoded size.
func (all *mirrors) measure(owner *subscriber) {
	m := all.ownedBy(owner)
	if m == nil {
		return
	}
	m.lock <- struct{}{}
	defer func() { <-m.lock }()
	bytes, _ := m.replica.encodedBytes(owner.encoding) // after an error, that of a part
	defer all.budget.Update(all)
	all.mu.Lock()
	defer all.mu.Unlock()
	if m.owner == owner {
		m.lingeringBytes = min(bytes, feed.CopyBytesMax)
	}
}

// ownedBy returns the mirror of a subscriber, or nil.
func (all *mirrors) ownedBy(owner *subscriber) *mirror {
	all.mu.Lock()
	defer all.mu.Unlock()
	if k := all.indexOf(owner); k >= 0 {
		return all.list[k]
	}
	return nil
}

// LingeringBytes implements [feed.Holder].
func (all *mirrors) LingeringBytes() (sum int64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, m := range all.list {
		sum += m.lingeringBytes
	}
	return sum
}

// Shed implements [feed.Holder]. It removes the oldest mirror that counts.
func (all *mirrors) Shed() {
	all.mu.Lock()
	defer all.mu.Unlock()
	counts := func(m *mirror) bool { return m.lingeringBytes > 0 }
	if k := slices.IndexFunc(all.list, counts); k >= 0 {
		all.remove(k)
	}
}

// drop removes the mirror of a subscriber, unless another one has taken it over.
func (all *mirrors) drop(owner *subscriber) {
	defer all.budget.Update(all)
	all.mu.Lock()
	defer all.mu.Unlock()
	if k := all.indexOf(owner); k >= 0 {
		all.remove(k)
	}
}

// close removes all mirrors.
func (all *mirrors) close() {
	defer all.budget.Update(all)
	all.mu.Lock()
	defer all.mu.Unlock()
	for len(all.list) > 0 {
		all.remove(0)
	}
}

func (all *mirrors) indexOf(owner *subscriber) int {
	return slices.IndexFunc(all.list, func(m *mirror) bool { return m.owner == owner })
}

// remove is called with mu held, as are indexOf and isUnused.
func (all *mirrors) remove(k int) {
	all.list[k].ring.Close()
	all.list = slices.Delete(all.list, k, k+1)
}

func (m *mirror) isUnused() bool { return m.owner.life.Err() != nil }

// follow sends the commands after an index, as soon as the previous owner has ended.
func (m *mirror) follow(ctx context.Context, to *subscriber, after raft.Index) (err error) {
	cursor := m.ring.OpenAfter(after)
	defer cursor.Close()
	m.lock <- struct{}{}
	defer func() {
		if errors.Is(err, context.Canceled) {
			m.all.linger(to)
		} else { // also after a panic
			m.isBroken = true
			m.all.drop(to)
		}
		<-m.lock
	}()
	if m.isBroken {
		return startError("the copy of the state has failed")
	}
	if after, err = m.sendKept(to, after); err != nil {
		return err
	}
	var failure error
	own := &m.replica
	err = own.follow(ctx, m.commands(ctx, after), func(c raft.Command, change Change) bool {
		own.Index = c.Index
		result := to.encoding.encodeResult(change.Result, change.Err)
		a := hooks.Applied{Command: c, Result: result}
		cursor.Release(to.handled())
		m.ring.Append(a)
		failure = to.send(&a, own.origin)
		return failure == nil
	})
	return cmp.Or(err, failure)
}

// sendKept sends the commands in the ring after an index, and returns the index reached.
func (m *mirror) sendKept(to *subscriber, after raft.Index) (raft.Index, error) {
	for {
		next, _ := m.ring.After(after)
		if len(next) == 0 {
			return after, nil
		}
		for k := range next {
			if err := to.send(&next[k], m.replica.origin); err != nil {
				return after, err
			}
			after = next[k].Command.Index
		}
	}
}

// commands returns those in the log after an index. The replica may be ahead of the index, but only
// by entries that are no commands.
func (m *mirror) commands(ctx context.Context, after raft.Index) iter.Seq2[raft.Command, error] {
	return func(yield func(raft.Command, error) bool) {
		for c, err := range m.replica.commandsAfter(ctx, after) {
			if err == nil && c.Index <= m.replica.Index {
				err = missed("the state has the next command already", after, m.replica.Index)
			}
			if !yield(c, err) {
				return
			}
		}
	}
}
