package main

import (
	"errors"
	"fmt"
	"io"
	"os"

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
	_, missing := os.Stat(c.Dir)
	err = withStore(c.Dir, func(s *persist.Store) error { return c.restore(s, backup) })
	if err != nil {
		if errors.Is(missing, os.ErrNotExist) {
			_ = os.RemoveAll(c.Dir)
		}
		return err
	}
	out.line("The group %q is restored as of index %d, with member %d in %s.\n\nNext steps:\n"+
		"1. Start member %d with Options.Dir, ID and Address, and without Founders.",
		backup.Group, backup.Meta.Index, c.ID, c.Dir, c.ID)
	out.describeJoining(c.ID, backup.Meta.Configuration)
	return nil
}

// restore makes a member from a backup. After an error, there is none.
func (c *restoreCommand) restore(s *persist.Store, backup *persist.Backup) error {
	m, err := s.Open(backup.Group, c.ID)
	if err != nil {
		return err
	}
	if err = install(m, c.ID, backup); err != nil {
		return errors.Join(err, m.Close(), s.Delete(backup.Group, c.ID))
	}
	return m.Close()
}

// install makes a backup the content of an empty member, all at once. The configuration is a new
// one, in which the leader will record the address.
func install(m node.Storage, id node.ID, backup *persist.Backup) error {
	log, meta := m.Log(), backup.Meta
	meta.Configuration.Members = []node.Member{
		{ID: id, Suffrage: node.Voter, Incarnation: log.Incarnation()},
	}
	meta.Configuration.Group = newGroupID()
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
	err = errors.Join(log.SetFounders(node.Voters(id)),
		log.SetHardState(node.HardState{Term: meta.Term}), log.Install(meta))
	if err != nil {
		return err
	}
	return commit(m)
}
