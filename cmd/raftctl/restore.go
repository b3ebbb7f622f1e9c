package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

type restoreCommand struct {
	File string  `arg:"" help:"Backup of the group."`
	Dir  string  `arg:"" help:"New directory, or that of a stopped process."`
	ID   node.ID `default:"1" placeholder:"N" help:"ID of the member."`
}

// Help implements [kong.HelpProvider].
func (*restoreCommand) Help() string {
	return "The group has one member, with the state in the backup. It is a new group, also if " +
		"the old one still exists. Other groups in the directory stay as they are."
}

func (c *restoreCommand) Run(out *printer) error {
	backup, err := persist.OpenBackup(c.File)
	if err != nil {
		return err
	}
	defer backup.Close()
	if found, err := persist.Inspect(c.Dir); err == nil { // otherwise, the store is new or damaged
		for _, m := range found.Members {
			if m.Group == backup.Group && m.Last > 0 {
				return fmt.Errorf("%s has data of member %d of the group %q: choose another "+
					"directory", c.Dir, m.ID, m.Group)
			}
		}
	}
	err = createMember(c.Dir, backup.Group, c.ID, func(m node.Storage) error {
		return install(m, c.ID, backup)
	})
	if err != nil {
		return err
	}
	out.line("The group %q is restored as of index %d, with member %d in %s.\n\nNext steps:\n"+
		"1. Start member %d with Options.Dir, ID and Address, and without Founders.",
		backup.Group, backup.Meta.Index, c.ID, c.Dir, c.ID)
	out.describeJoining(c.ID, backup.Meta.Configuration)
	return nil
}

// createMember makes a durable member with the writes of fill. After an error, there is no member,
// and no store unless the directory had one.
func createMember(dir, group string, id node.ID, fill func(node.Storage) error) error {
	all := filepath.Join(escape(dir), "*")
	before, _ := filepath.Glob(all) // the pattern is valid
	_, missing := os.Stat(dir)
	hadStore := hasStore(dir)
	err := withStore(dir, func(s *persist.Store) error {
		m, err := s.Open(group, id)
		if err != nil {
			return err
		}
		if err = fill(m); err == nil {
			err = commit(m)
		}
		if err != nil {
			return cmp.Or(err, m.Close(), s.Delete(group, id)) // a failed store repeats its error
		}
		return m.Close()
	})
	if err == nil || hadStore || errors.Is(err, persist.ErrLocked) {
		return err
	}
	after, _ := filepath.Glob(all)
	for _, name := range after {
		isOurs := slices.Contains([]string{"LOCK", "snapshots"}, filepath.Base(name)) ||
			slices.Contains([]string{".wal", ".spare", ".tmp"}, filepath.Ext(name))
		if isOurs && !slices.Contains(before, name) {
			_ = os.RemoveAll(name)
		}
	}
	if errors.Is(missing, os.ErrNotExist) {
		_ = os.Remove(dir)
	}
	return err
}

// install makes a backup the content of an empty member, all at once. The configuration is a new
// one, in which the leader will record the address.
func install(m node.Storage, id node.ID, backup *persist.Backup) error {
	log, meta := m.Log(), backup.Meta
	meta.Configuration.Members = []node.Member{
		{ID: id, Suffrage: node.Voter, Incarnation: log.Incarnation()},
	}
	meta.Configuration.Group = newGroupID()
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
