package persist

import (
	"fmt"

	"example.com/raftactor/persist/internal/format"
)

// BindCluster binds the store to a cluster. If the store already belongs to a different cluster,
// the error is [ErrClusterMismatch].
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
