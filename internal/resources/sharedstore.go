package resources

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/logging"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/persist"
)

// A sharedStore is opened by its first user, and closed by its last one.
type sharedStore struct {
	all *stores
	dir string // absolute, without symbolic links
	// holders counts the users, including those that wait for mu. Guarded by all.mu.
	holders int

	mu     locks.Mutex    // held while the store is opened or closed
	users  int            // guarded by mu
	store  *persist.Store // does not change while there are users
	logger *async.Logger  // guarded by mu
	// repair tracks the members that a repair has emptied, and is nil while the store is closed.
	// stopRepair stops its requests to the peers.
	repair     atomic.Pointer[Repair]
	stopRepair context.CancelFunc
	// kept lists the files that automatic repairs have set aside. It is set together with store, and
	// is nil without Config.Heal.
	kept *keptFiles
}

// stores contains the shared stores of an actor system.
type stores struct {
	mu    sync.Mutex
	byDir map[string]*sharedStore // guarded by mu
}

var sharedStores = persystem.NewSlot(func(*actor.ActorSystem) *stores {
	return &stores{byDir: map[string]*sharedStore{}}
})

// acquireStore returns the open store of cfg.Dir. The caller releases it once.
func acquireStore(system *actor.ActorSystem, cfg Config) (*sharedStore, error) {
	absolute, err := filepath.Abs(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("finding the Dir %q: %w", cfg.Dir, err)
	}
	s := sharedStores.Of(system).hold(withoutLinks(absolute))
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users == 0 {
		if err := s.open(system, cfg); err != nil {
			s.unhold()
			return nil, err
		}
	}
	s.users++
	return s, nil
}

// open opens the store for its first user, who holds mu.
func (s *sharedStore) open(system *actor.ActorSystem, cfg Config) (err error) {
	if err := checkSpelling(cfg.Dir); err != nil {
		return err
	}
	s.logger = logging.NewLogger(cfg.Logger, system)
	defer s.logger.Flush()
	// If healing fails, try to open the store anyway: a damaged snapshot fails only its own member.
	var unhealed error
	if cfg.Heal {
		unhealed = heal(cfg.Dir, cfg.Peers, s.logger.Logger)
	}
	o := persist.Options{
		Logger:       logging.NewHCLogger(s.logger.Logger),
		SegmentBytes: persystem.EdgesOf(system).SegmentBytes,
	}
	if s.store, err = persist.Open(cfg.Dir, o); err != nil {
		return errors.Join(unhealed, err)
	}
	ctx, stop := context.WithCancel(context.Background())
	bare := &Set{
		Store: s.store, own: s.store, lock: statLock(cfg.Dir),
		tombstones: sharedTombstones.Of(system),
	}
	s.stopRepair = stop
	s.repair.Store(resumeRepair(ctx, bare, cfg.Peers, persystem.IdleGate(system),
		s.logger.Logger))
	if cfg.Heal {
		s.kept = watchKeptFiles(cfg.Dir)
	}
	return nil
}

func (s *sharedStore) release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.unhold()
	s.users--
	if s.users > 0 {
		return nil
	}
	s.stopRepair()
	s.repair.Store(nil)
	if s.kept != nil {
		s.kept.stop()
		s.kept = nil
	}
	defer s.logger.Flush()
	return s.store.Close()
}

// Repairs returns the Repair of each open store of an actor system.
func Repairs(system *actor.ActorSystem) (repairs []*Repair) {
	all := sharedStores.Of(system)
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, s := range all.byDir {
		if r := s.repair.Load(); r != nil {
			repairs = append(repairs, r)
		}
	}
	return repairs
}

func (all *stores) hold(dir string) *sharedStore {
	all.mu.Lock()
	defer all.mu.Unlock()
	s := all.byDir[dir]
	if s == nil {
		s = &sharedStore{all: all, dir: dir}
		all.byDir[dir] = s
	}
	s.holders++
	return s
}

func (s *sharedStore) unhold() {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	s.holders--
	if s.holders == 0 {
		delete(s.all.byDir, s.dir)
	}
}

// withoutLinks resolves the symbolic links in an absolute path, whose end need not exist yet.
func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	parent := filepath.Dir(path)
	if parent == path {
		return path
	}
	return filepath.Join(withoutLinks(parent), filepath.Base(path))
}
