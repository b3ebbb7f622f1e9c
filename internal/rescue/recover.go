package rescue

import (
	"cmp"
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
		if err = recoverLog(m.Log(), newest.ID); err == nil {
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

// recoverLog founds the successor of the group in the newest configuration of a log.
func recoverLog(log node.Log, id node.ID) error {
	newest := log.Snapshot().Configuration
	entries, err := log.Configurations()
	if err == nil && len(entries) > 0 {
		newest, err = node.DecodeConfiguration(entries[len(entries)-1].Data)
	}
	if err != nil {
		return err
	}
	return node.Recover(log, id, successorOf(newest.Group))
}

// successorOf returns a new id, which proves the descent from a group if that had an id.
func successorOf(old node.GroupID) node.GroupID {
	return cmp.Or(old, node.GroupID(rand.Uint64())).Successor(rand.Uint32())
}
