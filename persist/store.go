package persist

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/snapshot"
)

// A Store keeps the logs and snapshots of an actor system's members in a directory. The logs share
// one write-ahead log, and so one stream of syncs. It implements the Store interface of package
// raft. It is safe for concurrent use.
type Store struct {
	dir       string
	opts      Options
	logger    hclog.Logger
	lock      io.Closer
	snapshots *snapshot.Dir
	pool      *segmentPool
	recovery  Recovery
	// start identifies this opening of the store. It has the number of the first new segment, which
	// is unique, and a random half.
	start node.Start

	// queue has the batches that the writer has not taken.
	queue writeQueue

	// Owned by the writer.

	wal *wal
	// watermarkWritten: the newest batch is a watermark. nextPrepared: the file for the next
	// segment is being prepared.
	watermarkWritten, nextPrepared bool
	// laggards are the members whose entries are being copied to newer segments.
	laggards []*member

	// system has the records of the store itself. clusterMu is held while the cluster is set.
	system    *member
	clusterMu sync.Mutex

	mu      sync.Mutex
	members map[MemberName]*member // guarded by mu
	closing bool                   // guarded by mu

	// closeOnce closes the store, and returns the same error again.
	closeOnce func() error

	// failed is the reason why nothing can be written any more, or nil.
	failed atomic.Pointer[error]
	// memberCount is the number of members, which share the memory.
	memberCount atomic.Int64

	// wake tells the writer that the queue is not empty. done is closed when the writer has ended.
	wake, done chan struct{}
	background background
}

// Open opens the store in a directory, and creates it if there is none. It returns when everything
// is recovered and durable. The directory belongs to the store until Close. Errors are [ErrLocked],
// [ErrClusterMismatch], [ErrVersion], a [*DamageError], or those of the disk. After the first four,
// nothing in the directory has been changed.
//
// Open migrates a store of commit 4b782e1. That needs room for a copy of the log, and is safe
// against a crash at any point. Afterwards, that commit cannot read the store.
func Open(dir string, opts Options) (*Store, error) {
	s, err := open(dir, opts)
	if err != nil {
		return nil, err
	}
	if !s.opts.synchronous {
		go s.run()
		s.prepareSpare() // for the next segment or the next opening
	}
	if s.opts.ClusterID != "" {
		if err := s.BindCluster(s.opts.ClusterID); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// Recovery describes the recovery when the store was opened.
func (s *Store) Recovery() Recovery { return s.recovery }

// ID identifies the store since its creation. A copy of its directory has the same ID.
func (s *Store) ID() uint64 { return s.wal.storeID }

// Members returns the members of the store, ordered by name.
func (s *Store) Members() []MemberName {
	var names []MemberName
	for _, m := range s.sortedMembers() {
		names = append(names, m.state.name)
	}
	return names
}

// Open returns the storage of a member. It creates the member if there is none, and waits until
// that is durable. If the member is open, or has pending writes, the error is [node.ErrInUse].
func (s *Store) Open(group string, id node.ID) (node.Storage, error) {
	name := MemberName{Group: group, ID: id}
	if !node.IsGroupName(group) || id == node.None {
		return nil, fmt.Errorf("persist: opening member %v: want a group of 1 to 128 letters, "+
			"digits, hyphens, underscores and inner dots, and an id that is not 0", name)
	}
	if err := s.failure(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	if s.closing {
		s.mu.Unlock()
		return nil, ErrClosed
	}
	m, exists := s.members[name]
	if !exists {
		m = newMember(s, newState(node.Incarnation(s.opts.randomNonZero()), name))
		s.members[name] = m
		s.memberCount.Store(int64(len(s.members)))
	}
	err := m.acquire()
	s.mu.Unlock()
	if err == nil && !exists {
		err = m.write(m.state.appendMember)
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// Delete deletes a member with its log and its snapshots, if it exists. If it is open, the error is
// [node.ErrInUse].
func (s *Store) Delete(group string, id node.ID) error {
	if err := s.failure(); err != nil {
		return err
	}
	s.mu.Lock()
	m := s.members[MemberName{Group: group, ID: id}]
	s.mu.Unlock()
	if m == nil {
		return nil
	}
	if err := m.acquire(); err != nil {
		return err
	}
	return m.write(func(b []byte) []byte { return format.AppendDelete(b, m.state.key) })
}

// BindCluster binds the store to a cluster. If it belongs to another one, the error is
// [ErrClusterMismatch].
func (s *Store) BindCluster(cluster string) error {
	s.clusterMu.Lock()
	defer s.clusterMu.Unlock()
	if err := s.failure(); err != nil {
		return err
	}
	if err := s.checkCluster(cluster); err != nil || s.clusterID() == cluster {
		return err
	}
	return s.system.write(func(b []byte) []byte { return format.AppendCluster(b, cluster) })
}

func (s *Store) checkCluster(cluster string) error {
	if owner := s.clusterID(); owner != "" && owner != cluster {
		return fmt.Errorf("%w: %s belongs to %q, not to %q; use another directory or name",
			ErrClusterMismatch, s.dir, owner, cluster)
	}
	return nil
}

func (s *Store) clusterID() string {
	s.system.mu.Lock()
	defer s.system.mu.Unlock()
	return s.system.state.cluster
}

// Close closes the store. It writes the submitted records first. Stop the members that use the
// store before. Later calls return the same error.
func (s *Store) Close() error { return s.closeOnce() }

func (s *Store) close() error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()
	if s.opts.synchronous {
		s.end()
	} else {
		s.wakeWriter()
	}
	<-s.done
	s.pool.hurry.Store(true)
	s.background.stop()
	failure := s.failure()
	if errors.Is(failure, ErrClosed) {
		failure = nil
	}
	return errors.Join(failure, s.wal.close(), s.lock.Close())
}

// failure returns the reason why nothing can be written any more, or nil.
func (s *Store) failure() error {
	if p := s.failed.Load(); p != nil {
		return *p
	}
	return nil
}

// fail makes a failed write final, for all members.
func (s *Store) fail(err error) {
	err = fmt.Errorf("%w; the store in %s rejects all writes: check the disk, restart", err, s.dir)
	if s.failed.CompareAndSwap(nil, &err) {
		s.logger.Error("the store has failed", "dir", s.dir, "error", err)
		s.wakeWriter()
	}
}

// recentBytesMin is the least memory for the newest entries of a member.
const recentBytesMin = 64 << 10

// recentBytes returns a member's share of the memory for the newest entries.
func (s *Store) recentBytes() int {
	return max(s.opts.RecentBytesMax/int(max(s.memberCount.Load(), 1)), recentBytesMin)
}

// dropSnapshot deletes an unused snapshot.
func (s *Store) dropSnapshot(name string) {
	s.background.start(func() {
		if err := s.snapshots.Remove(name); err != nil {
			s.logger.Warn("cannot delete an unused snapshot", "file", name, "error", err)
		}
	})
}

// prepareSpare prepares the file for the next segment.
func (s *Store) prepareSpare() {
	s.background.start(func() {
		err := s.pool.prepare()
		if isFull(err) { // there may be room when the segment is needed
			s.logger.Warn("no room for the next segment of the log", "dir", s.dir, "error", err)
			return
		}
		if err != nil {
			s.fail(fmt.Errorf("persist: preparing the next segment: %w", err))
		}
	})
}

// background runs slow operations on files beside the writer.
type background struct {
	// synchronous: the caller runs them. Never changed.
	synchronous bool

	mu      sync.Mutex
	stopped bool // guarded by mu
	work    sync.WaitGroup
}

// start starts f, unless the background has been stopped.
func (b *background) start(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.stopped:
	case b.synchronous:
		f()
	default:
		b.work.Go(f)
	}
}

// stop waits for all operations, and starts no further ones: the directory may belong to another
// store then.
func (b *background) stop() {
	b.mu.Lock()
	b.stopped = true
	b.mu.Unlock()
	b.work.Wait()
}
