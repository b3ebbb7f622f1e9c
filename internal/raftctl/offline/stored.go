package offline

import (
	"fmt"
	"slices"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// StoredGroups is the command "groups stored".
type StoredGroups struct {
	Dir string `arg:"" help:"Directory of the store. It may be in use."`
}

// Run executes the command. The parser calls it.
func (c *StoredGroups) Run(out *print.Printer) error {
	store, err := inspect(c.Dir, persist.Inspect)
	if err != nil {
		return err
	}
	var names []string
	for _, m := range store.Members {
		if !rescue.IsDeleted(rescue.Survivor{MemberInfo: m}, c.Dir) {
			names = append(names, m.Group)
		}
	}
	if resources.IsRepaired(c.Dir) {
		loss := rescue.OpenLoss(c.Dir)
		if loss.HiddenIn != "" {
			out.Note("groups may be missing: the corruption in %s may hide names", loss.HiddenIn)
		}
		for _, v := range loss.Members {
			if !slices.Contains(names, v.Group) {
				names = append(names, v.Group)
				out.Note("only %s has the group %q, which the store has lost in a repair", v.Dir,
					v.Group)
			}
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		out.Line("%s", name)
	}
	if !store.OK() {
		return fmt.Errorf("%s is corrupted, so groups may be missing: see raftctl wal verify",
			c.Dir)
	}
	return nil
}
