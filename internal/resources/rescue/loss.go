package rescue

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/persist"
)

// rejoinedFile marks a directory with the files that a repair has set aside, once that repair has
// ended.
const rejoinedFile = "rejoined"

// A Loss lists the members that a repair empties, as the damaged files show them.
type Loss struct {
	// Members are sorted by group name.
	Members []Survivor
	// HiddenIn is a directory whose damage may hide the names of further members, or "".
	HiddenIn string
}

// PlannedLoss returns the members that a planned repair would empty. It reads the store again,
// because the plan lists only the members before the first damaged place.
func PlannedLoss(plan *persist.RepairPlan) Loss {
	loss := totalLoss(plan.Found, nil)
	loss.Members = slices.DeleteFunc(loss.Members, func(v Survivor) bool {
		return slices.Contains(plan.Kept, v.MemberName) || IsDeleted(v, v.Dir)
	})
	return loss
}

// totalLoss returns all members of a damaged store. An interrupted repair spreads the files over
// several directories. parts lists these directories, and a segment does not count as lost if one
// of them contains it.
func totalLoss(found *persist.Inspection, parts []string) (loss Loss) {
	var err error
	if loss.Members, err = Members(found); err != nil { // such as an unreadable sector
		loss.Members = inspectedMembers(found)
	}
	// Damage to the end file (which records the end of the log) or to a snapshot hides no group,
	// because these files name no group that the log lacks. If the log has lost its tail together with
	// the end file, the remaining files contain no data of a group that only the tail named.
	isSegment := func(d *persist.DamageError) bool {
		hasIt := func(dir string) bool { return hasFile(dir, d.File) }
		isElsewhere := !hasIt(found.Dir) && slices.ContainsFunc(parts, hasIt)
		return d.Offset == 0 && filepath.Ext(d.File) == ".wal" && !isElsewhere
	}
	unnamed, unread := UnnamedEntries(found.Dir)
	if err != nil || unread != nil || unnamed > 0 || len(loss.Members) == 0 && !found.OK() ||
		len(found.Unreadable) > 0 || slices.ContainsFunc(found.Damage, isSegment) {
		loss.HiddenIn = found.Dir
	}
	return loss
}

// OpenLoss returns the members that past repairs of a store have emptied, and that still need their
// data, one for each group. It reads the files that the repairs have set aside, and omits the
// members that [Resolve] has recorded, and the members of deleted groups.
func OpenLoss(dir string) (loss Loss) {
	copies := slices.DeleteFunc(Copies(dir), hasRejoined)
	newest := map[string]Survivor{}
	for k, former := range copies {
		part := Loss{HiddenIn: former}
		if found, err := persist.Inspect(former); err == nil {
			part = totalLoss(found, copies)
		}
		// An interrupted repair leaves some files in one directory, and the log in another.
		if hasLog(former) || !slices.ContainsFunc(copies, hasLog) {
			loss.HiddenIn = cmp.Or(loss.HiddenIn, part.HiddenIn)
		}
		for _, v := range part.Members {
			switch later, isKnown := newest[v.Group]; {
			case k > 0 && HasDeleted(dir, v.Group): // deleted later, perhaps under a new id
			case !isKnown:
				newest[v.Group] = v
			case !HasEntries(later.MemberInfo): // it was emptied twice
				v.Incarnation = later.Incarnation
				newest[v.Group] = v
			}
		}
	}
	resolved, _ := os.ReadFile(filepath.Join(dir, persist.RepairedFile)) // error: none resolved
	lines := slices.Sorted(strings.Lines(string(resolved)))
	for _, group := range slices.Sorted(maps.Keys(newest)) {
		v := newest[group]
		_, isResolved := slices.BinarySearch(lines, resolvedLine(v))
		if !isResolved && !IsDeleted(v, dir) && !staysOutside(v, dir) {
			loss.Members = append(loss.Members, v)
		}
	}
	return loss
}

// Resolve records that a former member needs no more attention: the store contains its group's data
// again, or does not need to. If a crash loses the record, the next start merely asks the peers
// again.
func Resolve(dir string, v Survivor) error {
	marker, err := os.OpenFile(filepath.Join(dir, persist.RepairedFile), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = marker.WriteString(resolvedLine(v))
	return errors.Join(err, marker.Close())
}

// EndRepair removes the marker of a repair. Its [FormerFiles] stay.
func EndRepair(dir string) error {
	for _, former := range Copies(dir) {
		if err := synced.WriteFile(filepath.Join(former, rejoinedFile), nil, 0o600); err != nil {
			return err
		}
	}
	return synced.Remove(filepath.Join(dir, persist.RepairedFile))
}

func resolvedLine(v Survivor) string {
	return fmt.Sprintf("%s %x\n", v.Group, uint64(v.Incarnation))
}

// staysOutside reports whether a member is empty because it has left its group.
func staysOutside(v Survivor, dir string) bool {
	list, _ := tombstone.Read(dir, v.Group) // a damaged file proves nothing
	_, hasLeft := list.Left()
	return hasLeft && !HasEntries(v.MemberInfo)
}

func hasRejoined(former string) bool { return hasFile(former, rejoinedFile) }

func hasFile(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

func hasLog(dir string) bool {
	segments, _ := filepath.Glob(filepath.Join(Escape(dir), "*.wal")) // the pattern is valid
	return len(segments) > 0
}
