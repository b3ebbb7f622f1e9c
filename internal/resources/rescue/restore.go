package rescue

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Restore creates, in a directory, a group with one member whose state comes from a backup. It
// returns the index after which the group continues (see package jump).
func Restore(dir string, id node.ID, backup *persist.Backup) (index node.Index, err error) {
	if err := checkNew(dir, func(group string) bool { return group == backup.Group }); err != nil {
		return 0, err
	}
	err = CreateMember(dir, backup.Group, id, func(m node.Storage) (err error) {
		index, err = install(m, id, backup)
		return err
	})
	return index, err
}

// RestoreAll is [Restore] for the backups in files, by group. It restores all or none. It calls
// progress after each group, possibly from several goroutines. It returns the index of each group.
func RestoreAll(
	dir string, id node.ID, files map[string]string, progress func(),
) (map[string]node.Index, error) {
	if err := checkNew(dir, func(group string) bool { return files[group] != "" }); err != nil {
		return nil, err
	}
	var mu sync.Mutex // guards indices
	indices := map[string]node.Index{}
	var members []newMember
	for group, file := range files {
		members = append(members, newMember{group, id, func(m node.Storage) error {
			backup, err := OpenBackup(file, dir)
			if err != nil {
				return err
			}
			defer backup.Close()
			index, err := install(m, id, backup)
			mu.Lock()
			defer mu.Unlock()
			indices[group] = index
			return err
		}})
	}
	return indices, createAll(dir, members, progress)
}

// CommonID returns the ID of the members with data in a directory. It returns zero if there are
// none, or if their IDs differ.
func CommonID(dir string) (id node.ID) {
	found, err := persist.Inspect(dir)
	if err != nil {
		return 0 // the store is new or damaged
	}
	unfinished := unfinishedGroups(dir)
	for _, m := range found.Members {
		if !HasEntries(m) || slices.Contains(unfinished, m.Group) {
			continue
		}
		if id != 0 && id != m.ID {
			return 0
		}
		id = m.ID
	}
	return id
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

// install atomically fills an empty member with a backup, and returns the index after which its log
// continues. It writes a new configuration that lists only this member, without an address. The
// member records its address when it leads.
func install(m node.Storage, id node.ID, backup *persist.Backup) (node.Index, error) {
	log, meta := m.Log(), backup.Meta
	record := jump.Record{
		From: meta.Index, To: jump.Target(meta.Index, meta.Time, time.Now()),
		IsRestore: true, Predecessor: meta.Configuration,
	}
	meta.Index = record.To
	meta.Configuration.Members = []node.Member{
		{ID: id, Suffrage: node.Voter, Incarnation: log.Incarnation()},
	}
	meta.Configuration.Group = successorOf(meta.Configuration.Group)
	err := installSnapshot(m, meta, func(w io.Writer) error { return copyForJump(w, backup) })
	if err != nil {
		return 0, err
	}
	return record.To, cmp.Or(log.SetFounders(node.Voters(id)),
		log.SetHardState(node.HardState{Term: meta.Term}), jump.Write(log, record))
}

// copyForJump copies the data of a backup for a snapshot with a higher index. The backup's header
// may state that no command follows some index. The copy must not, or a subscriber would take the
// commands that the restore has lost for entries without commands.
func copyForJump(w io.Writer, backup *persist.Backup) error {
	sessions, state, err := session.ReadHeader(backup, backup.Size())
	if err != nil || sessions.Suppressed.IdleFrom == 0 { // the member reports an invalid header
		return copyStored(w, backup)
	}
	sessions.Suppressed.IdleFrom = 0
	isCompressed := compress.Stored(backup.SnapshotReader) != compress.Data(backup.SnapshotReader)
	_, err = compress.Write(w, isCompressed, func(plain io.Writer) error {
		header := bytes.NewReader(session.EncodeHeader(sessions))
		_, err := io.Copy(plain, io.MultiReader(header, state))
		return err
	})
	return err
}

// copyStored copies the data of a snapshot as it is. Uncompressed, it may not fit on the disk.
func copyStored(w io.Writer, backup *persist.Backup) error {
	stored := compress.Stored(backup.SnapshotReader)
	_, err := io.Copy(w, io.NewSectionReader(stored, 0, stored.Size()))
	return err
}

// installSnapshot makes the data that fill writes the start of a member's log.
func installSnapshot(m node.Storage, meta node.SnapshotMeta, fill func(io.Writer) error) error {
	w, err := m.CreateSnapshot(meta)
	if err != nil {
		return err
	}
	defer w.Abort()
	if err := fill(w); err != nil {
		return err
	}
	if meta.Handle, err = w.Commit(); err != nil {
		return err
	}
	return m.Log().Install(meta)
}
