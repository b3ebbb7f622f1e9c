package raftctl

import (
	"example.com/raftactor/internal/rescue"
	"example.com/raftactor/node"
)

// salvage founds a group in a new directory. It only reads the others.
func (c *recoverCommand) salvage(out *printer, all inventory) error {
	if err := rescue.CheckRoomFor(c.Into, c.Group); err != nil {
		return err
	}
	s := rescue.NewSalvage(c.Group)
	defer s.Close()
	var survivors []rescue.Survivor
	for _, dir := range rescue.WithFormerFiles(c.Dirs) {
		if all[c.Group].isReplacedIn(dir) {
			out.line(replacedNote, dir)
			continue
		}
		v, err := s.Read(dir)
		if err != nil {
			return err
		}
		survivors = append(survivors, v)
		out.line("%s: snapshot at %d, last intact entry %d", dir, v.Snapshot, v.Last)
	}
	if err := rescue.CheckGroupIDs(survivors); err != nil {
		return err
	}
	log, err := s.Log()
	if err != nil {
		return err
	}
	out.describeSalvage(log)
	if note := all[c.Group].deletionNote(); note != "" {
		out.line("Only the former files of a repair have this group%s.", note)
	}
	if others := all.namesBesides(append(storedGroups(c.Into), c.Group)...); len(others) > 0 {
		out.line("%s lacks %s of these directories: %s. A program founds a missing group empty. "+
			"Before the start, repeat the command for each one with the same --into, or use --all.",
			c.Into, count(len(others), "other group"), firstNames(others))
	}
	if !c.Yes {
		out.line("\nNothing has been changed. To found the group, repeat the command with --yes.")
		return nil
	}
	id := rescue.FirstID(survivors)
	if err := log.Found(c.Into, id); err != nil {
		return err
	}
	out.line("\nMember %d in %s is the only member of the new group.\n\nNext steps:\n1. Start "+
		"member %[1]d on this directory, with its usual options.", id, c.Into)
	var old node.Configuration
	for _, v := range survivors {
		old.Members = append(old.Members, v.Configuration.Members...)
	}
	out.describeJoining(id, old)
	return nil
}

func (p *printer) describeSalvage(log *rescue.SalvagedLog) {
	p.line("Entries up to %d are intact, %d of them in a snapshot. The last ones may never "+
		"have been acknowledged.", log.Last, log.Snapshot)
	if log.Newest > log.Last {
		p.line("Entries %d to %d are LOST: entry %[1]d is damaged or in doubt in all "+
			"directories.", log.Last+1, log.Newest)
	}
	p.line("Entries after %d are missing, if only other members or damaged parts had any.",
		max(log.Last, log.Newest))
	if log.Unnamed > 0 {
		p.line("Entries that are ignored because the name of their group is damaged: %d.",
			log.Unnamed)
	}
}
