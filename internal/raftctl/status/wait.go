package status

import (
	"fmt"
	"maps"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/raftpb"
)

// partitionCopies is the number of voters that the module cluster gives a partition.
const partitionCopies = 3

// A goal contains the flags that specify what "raftctl status" waits for. --wait alone is not
// enough for every procedure: a group also counts as ready before a new process has asked to join,
// or with a full disk.
type goal struct {
	Wait    bool     `help:"Wait until all members are ready, for the time of --timeout."`
	Joined  bool     `help:"Also wait until each process in --at is a member of each group."`
	Without []string `placeholder:"PROBLEM" help:"Also wait until no member has these problems."`
}

// prepare checks the flags, and lets each of them imply --wait.
func (w *goal) prepare() error {
	for _, name := range w.Without {
		if raftpb.Problem_Kind_value[name] == 0 {
			return fmt.Errorf("--without has the unknown problem %q, want one such as DISK_FULL",
				name)
		}
	}
	w.Wait = w.Wait || w.Joined || len(w.Without) > 0
	return nil
}

// checkAll returns the error of the first group that has not reached the goal.
func (w goal) checkAll(groups []dial.GroupStatus, at []string) error {
	for _, g := range groups {
		if err := w.check(g, at); err != nil {
			return fmt.Errorf("group %q: %w", g.Name, err)
		}
	}
	if _, missing := dial.PartitionsIn(groups); w.Joined {
		return missing
	}
	return nil
}

// check returns the reason for which a group has not reached the goal, or nil.
func (w goal) check(g dial.GroupStatus, at []string) error {
	if g.Err != nil {
		return g.Err
	}
	if err := g.CheckReady(); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		for _, p := range g.Answers[id].Problems {
			if slices.Contains(w.Without, p.Kind.String()) {
				return fmt.Errorf("member %d reports %v: %s", id, p.Kind, p.Detail)
			}
		}
	}
	if w.Joined {
		return checkJoined(g, at)
	}
	return nil
}

// checkJoined returns an error if any of the processes in at has no member in the group. A
// partition of durable grains runs in only some processes, so for a partition it checks only the
// number of voters.
func checkJoined(g dial.GroupStatus, at []string) error {
	if dial.PartitionName.MatchString(g.Name) {
		got, want := len(raftstatus.Voters(g.Best)), min(partitionCopies, len(at))
		if got < want {
			return fmt.Errorf("it has %d of %d replicas", got, want)
		}
		return nil
	}
	isOutside := func(address string) bool { return !hasMemberAt(g, address) }
	k := slices.IndexFunc(at, isOutside)
	if k < 0 {
		return nil
	}
	remedy := ""
	for _, s := range g.Answers {
		if g.Routes.To(s.Address) == at[k] && raftstatus.Has(s, raft.Problem_REMOVED) {
			remedy = fmt.Sprintf("; the group has removed member %d there: start that process "+
				"with an empty directory", s.Id)
		}
	}
	return fmt.Errorf("no member has the address %s%s", at[k], remedy)
}

// hasMemberAt reports whether one of a group's members has answered from an address.
func hasMemberAt(g dial.GroupStatus, address string) bool {
	return slices.ContainsFunc(g.Best.Members, func(m *raft.MemberInfo) bool {
		return g.Routes.To(g.Answers[m.Id].GetAddress()) == address
	})
}
