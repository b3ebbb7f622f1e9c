package rescue

import (
	"errors"
	"fmt"
	"io"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Restore founds a group with one member in a directory, with the state in a backup.
func Restore(dir string, id node.ID, backup *persist.Backup) error {
	if found, err := persist.Inspect(dir); err == nil { // otherwise, the store is new or damaged
		for _, m := range found.Members {
			if m.Group == backup.Group && m.Last > 0 {
				return fmt.Errorf("%s has data of member %d of the group %q: choose another "+
					"directory", dir, m.ID, m.Group)
			}
		}
	}
	return CreateMember(dir, backup.Group, id, func(m node.Storage) error {
		return install(m, id, backup)
	})
}

// install makes a backup the content of an empty member, all at once. The configuration is a new
// one, in which the leader will record the address.
func install(m node.Storage, id node.ID, backup *persist.Backup) error {
	log, meta := m.Log(), backup.Meta
	meta.Configuration.Members = []node.Member{
		{ID: id, Suffrage: node.Voter, Incarnation: log.Incarnation()},
	}
	meta.Configuration.Group = successorOf(meta.Configuration.Group)
	if err := installSnapshot(m, meta, backup); err != nil {
		return err
	}
	return errors.Join(log.SetFounders(node.Voters(id)),
		log.SetHardState(node.HardState{Term: meta.Term}))
}

// installSnapshot copies the state in a backup, and makes it the start of a member's log.
func installSnapshot(m node.Storage, meta node.SnapshotMeta, backup *persist.Backup) error {
	w, err := m.CreateSnapshot(meta)
	if err != nil {
		return err
	}
	defer w.Abort()
	if _, err := io.Copy(w, io.NewSectionReader(backup, 0, backup.Size())); err != nil {
		return err
	}
	if meta.Handle, err = w.Commit(); err != nil {
		return err
	}
	return m.Log().Install(meta)
}
