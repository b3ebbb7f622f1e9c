package rescue

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Recover makes a survivor the only member of a new group.
func Recover(newest Survivor) error {
	return WithStore(newest.Dir, func(s *persist.Store) error {
		m, err := s.Open(newest.Group, newest.ID)
		if err != nil {
			return err
		}
		if err = node.Recover(m.Log(), newest.ID, newGroupID()); err == nil {
			err = Commit(m)
		}
		return errors.Join(err, m.Close())
	})
}

// Delete deletes a survivor of the old group, so that its process can join the new one.
func Delete(other Survivor) error {
	return WithStore(other.Dir, func(s *persist.Store) error {
		// A Value that has joined keeps its ID in this file. It needs a new one.
		idFile := filepath.Join(other.Dir, other.Group+".member")
		return errors.Join(s.Delete(other.Group, other.ID), os.RemoveAll(idFile))
	})
}

// newGroupID returns a random id.
func newGroupID() node.GroupID { return node.GroupID(rand.Uint64() | 1) }
