package rescue

import (
	"errors"
	"os"
	"path/filepath"

	"example.com/raftactor/persist"
)

// Delete deletes a survivor of the old group, so that its process can join the new one.
func Delete(other Survivor) error {
	return WithStore(other.Dir, func(s *persist.Store) error {
		// A Value that has joined keeps its ID in this file. It needs a new one.
		idFile := filepath.Join(other.Dir, other.Group+".member")
		return errors.Join(s.Delete(other.Group, other.ID), os.RemoveAll(idFile))
	})
}
