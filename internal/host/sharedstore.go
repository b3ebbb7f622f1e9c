package host

import (
	"fmt"
	"path/filepath"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/logging"
	"example.com/raftactor/persist"
)

// A sharedStore is opened by its first user, and closed by its last one.
type sharedStore struct {
	key storeKey
	// holders counts the users, with those that wait for mu. Guarded by stores.mu.
	holders int

	mu     sync.Mutex     // held while the store is opened or closed
	users  int            // guarded by mu
	store  *persist.Store // does not change while there are users
	logger *logging.Queue // guarded by mu
}

type storeKey struct {
	system *actor.ActorSystem
	dir    string // canonical
}

// stores are the shared ones of all actor systems.
var stores = struct {
	mu  sync.Mutex
	all map[storeKey]*sharedStore // guarded by mu
}{all: map[storeKey]*sharedStore{}}

// acquireStore returns the open store of a directory. The caller releases it once.
func acquireStore(system *actor.ActorSystem, dir string, to hclog.Logger) (*sharedStore, error) {
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("finding the Dir %q: %w", dir, err)
	}
	s := hold(storeKey{system, withoutLinks(absolute)})
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users == 0 {
		if err := checkSpelling(dir); err != nil {
			s.unhold()
			return nil, err
		}
		s.logger = logging.NewQueue(to, system)
		defer s.logger.Flush()
		if s.store, err = persist.Open(dir, persist.Options{Logger: s.logger}); err != nil {
			s.unhold()
			return nil, err
		}
	}
	s.users++
	return s, nil
}

func (s *sharedStore) release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.unhold()
	s.users--
	if s.users > 0 {
		return nil
	}
	defer s.logger.Flush()
	return s.store.Close()
}

func hold(key storeKey) *sharedStore {
	stores.mu.Lock()
	defer stores.mu.Unlock()
	s := stores.all[key]
	if s == nil {
		s = &sharedStore{key: key}
		stores.all[key] = s
	}
	s.holders++
	return s
}

func (s *sharedStore) unhold() {
	stores.mu.Lock()
	defer stores.mu.Unlock()
	s.holders--
	if s.holders == 0 {
		delete(stores.all, s.key)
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
