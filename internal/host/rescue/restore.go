package rescue

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Restore creates, in a directory, a group with one member whose state comes from a backup.
func Restore(dir string, id node.ID, backup *persist.Backup) error {
	if err := checkNew(dir, func(group string) bool { return group == backup.Group }); err != nil {
		return err
	}
	return CreateMember(dir, backup.Group, id, func(m node.Storage) error {
		return install(m, id, backup)
	})
}

// RestoreAll is [Restore] for the backups in files, by group. It restores all or none. It calls
// progress after each group, possibly from several goroutines.
func RestoreAll(dir string, id node.ID, files map[string]string, progress func()) error {
	if err := checkNew(dir, func(group string) bool { return files[group] != "" }); err != nil {
		return err
	}
	var members []newMember
	for group, file := range files {
		members = append(members, newMember{group, id, func(m node.Storage) error {
			backup, err := OpenBackup(file, dir)
			if err != nil {
				return err
			}
			defer backup.Close()
			return install(m, id, backup)
		}})
	}
	return createAll(dir, members, progress)
}

// checkNew returns an error if a directory has data of a group that is to be restored.
func checkNew(dir string, isRestored func(group string) bool) error {
	found, err := persist.Inspect(dir)
	if err != nil {
		return nil // the store is new or damaged
	}
	unfinished := unfinishedGroups(dir)
	for _, m := range found.Members {
		if isRestored(m.Group) && HasEntries(m) && !slices.Contains(unfinished, m.Group) {
			return fmt.Errorf("%s has data of member %d of the group %q: choose another "+
				"directory", dir, m.ID, m.Group)
		}
	}
	return nil
}

// install atomically fills an empty member with a backup. It writes a new configuration that lists
// only this member, without an address. The member records its address when it leads.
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
	stored := compress.Stored(backup.SnapshotReader) // uncompressed, it may not fit on the disk
	if _, err := io.Copy(w, io.NewSectionReader(stored, 0, stored.Size())); err != nil {
		return err
	}
	if meta.Handle, err = w.Commit(); err != nil {
		return err
	}
	return m.Log().Install(meta)
}
