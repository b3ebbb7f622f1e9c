package rescue

import (
	"errors"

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
