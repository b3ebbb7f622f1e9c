package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// backupTimeLayout names the backups of --keep, so that sorting by name sorts them by time.
const backupTimeLayout = "2006-01-02T150405Z"

// A rotation decides which backups in the directory of --keep are no longer needed.
type rotation struct {
	// backups are those that are not dated after this run's, the oldest first.
	backups []*keptBackup
	// future lists the paths of the backups that are dated in the future.
	future []string
	// unreadable has an error for each backup that this user cannot read. backups omits those.
	unreadable []error
	p          *dial.Processes
}

// backUpAndRotate implements --keep. It adds a backup of all groups to a directory, and deletes the
// oldest backups beyond the limit. It keeps the last backup of each group that is not deleted. If
// the new backup is incomplete, only other failed backups are deleted.
func (c *Create) backUpAndRotate(ctx context.Context, out *print.Printer, p *dial.Processes) error {
	if err := synced.MkdirAll(c.File, 0o700); err != nil {
		return err
	}
	name := time.Now().UTC().Format(backupTimeLayout)
	failure := c.backUpAll(ctx, out, p, filepath.Join(c.File, name))
	r, err := readRotation(p, c.File, name)
	if err != nil {
		return errors.Join(failure, err)
	}
	for _, err := range r.unreadable {
		out.Note("%v; --keep ignores it: correct its owner, or delete it", err)
	}
	outdated := r.failed(name)
	if _, lacksGroups := errors.AsType[*missingError](failure); failure == nil || lacksGroups {
		outdated = append(outdated, r.beyond(out, *c.Keep)...)
		r.noteForgotten(out, outdated)
	}
	// Decide about all before the first deletion, which would change the answers.
	outdated = slices.DeleteFunc(outdated, func(old *keptBackup) bool { return r.stays(out, old) })
	for _, old := range outdated {
		if err := removeBackup(old.path); err != nil {
			failure = errors.Join(failure, fmt.Errorf("deleting the outdated backup %s: %w; "+
				"correct its owner, or delete it yourself", old.path, err))
		} else if !c.JSON {
			out.Line("%s is deleted.", old.path)
		}
	}
	return failure
}

// readRotation lists the backups in a directory. own is the name of this run's backup. A backup
// between own and the present belongs to a run that has begun later, and is left to that run.
func readRotation(p *dial.Processes, dir, own string) (*rotation, error) {
	entries, err := os.ReadDir(dir)
	r, now := &rotation{p: p}, time.Now()
	for _, e := range entries {
		stamp, _, hasFailed := strings.Cut(e.Name(), incompleteInfix)
		path := filepath.Join(dir, e.Name())
		switch date, invalid := time.Parse(backupTimeLayout, stamp); {
		case invalid != nil || !e.IsDir():
		case stamp <= own:
			if b, err := readKeptBackup(path, stamp, hasFailed); err != nil {
				r.unreadable = append(r.unreadable, fmt.Errorf("%s cannot be read: %w", path, err))
			} else {
				r.backups = append(r.backups, b)
			}
		case date.After(now):
			r.future = append(r.future, path)
		}
	}
	return r, err
}

// failed returns what the failed runs before own have left. It omits the backup of the latest of
// these runs, which may not have ended, unless a later run has succeeded.
func (r *rotation) failed(own string) (failed []*keptBackup) {
	earlier := slices.DeleteFunc(slices.Clone(r.backups), func(b *keptBackup) bool {
		return b.stamp == own
	})
	for _, b := range earlier[:max(0, len(earlier)-1)] {
		if b.hasFailed {
			failed = append(failed, b)
		}
	}
	return failed
}

// beyond returns the backups of successful runs that are older than the newest keep complete ones.
// It prints a note for each newer backup that does not count.
func (r *rotation) beyond(out *print.Printer, keep int) (outdated []*keptBackup) {
	for _, path := range r.future {
		out.Note("%s is dated in the future, so --keep ignores it: check the clock, and rename "+
			"or delete it", path)
	}
	for _, b := range slices.Backward(r.backups) {
		switch {
		case b.hasFailed:
		case keep == 0:
			outdated = append(outdated, b)
		case b.isComplete:
			keep--
		default:
			out.Note("%s is not a complete backup, so --keep does not count it", b.path)
		}
	}
	slices.Reverse(outdated)
	return outdated
}

// noteForgotten names the groups that only earlier backups know, so that the operator need not wait
// until such a backup is outdated. It leaves the outdated ones to [rotation.stays].
func (r *rotation) noteForgotten(out *print.Printer, outdated []*keptBackup) {
	isKnown := map[string]bool{}
	for _, b := range slices.Backward(r.backups) {
		var forgotten []string
		for _, name := range b.groups() {
			if !isKnown[name] && b != r.newest() {
				forgotten = append(forgotten, name)
			}
			isKnown[name] = true
		}
		if b == r.newest() {
			for _, name := range b.omitted {
				isKnown[name] = true
			}
		}
		if !slices.Contains(outdated, b) {
			r.noteAbsent(out, b, r.withoutDeleted(b, forgotten))
		}
	}
}

// newest returns the backup of the last successful run, or nil.
func (r *rotation) newest() *keptBackup {
	for _, b := range slices.Backward(r.backups) {
		if !b.hasFailed {
			return b
		}
	}
	return nil
}

// stays reports whether an outdated backup is still needed, and prints the reason.
func (r *rotation) stays(out *print.Printer, b *keptBackup) bool {
	replaced, absent := r.lastIn(b)
	if len(replaced) > 0 {
		out.Note("%s stays until you delete it: it has the last backup of the former group %s, "+
			"whose name another group has taken", b.path, firstQuoted(replaced))
	}
	r.noteAbsent(out, b, absent)
	return len(replaced)+len(absent) > 0
}

func (r *rotation) noteAbsent(out *print.Printer, b *keptBackup, names []string) {
	if len(names) > 0 {
		out.Note("%s stays until you delete it: it has the last backup of %s, whose deletion no "+
			"process confirms", b.path, firstQuoted(names))
	}
}

// lastIn returns the groups whose last intact backup is in b. Newer backups contain a different
// group under each name in replaced, and no group under the names in absent, which omits the
// deleted groups. A failed backup is not uploaded, so it displaces only other failed ones.
func (r *rotation) lastIn(b *keptBackup) (replaced, absent []string) {
	newer := slices.Clone(r.backups[slices.Index(r.backups, b)+1:])
	if !b.hasFailed {
		newer = slices.DeleteFunc(newer, func(n *keptBackup) bool { return n.hasFailed })
	}
	for _, name := range b.groups() {
		own := b.check(name)
		hasName := func(n *keptBackup) bool { return n.check(name).isIntact }
		hasGroup := func(n *keptBackup) bool { // any intact file displaces a corrupted one
			return hasName(n) && (!own.isIntact || n.check(name).id == own.id)
		}
		switch {
		case slices.ContainsFunc(newer, hasGroup):
		case slices.ContainsFunc(newer, hasName):
			replaced = append(replaced, name)
		default:
			absent = append(absent, name)
		}
	}
	return replaced, r.withoutDeleted(b, absent)
}

// withoutDeleted returns those of a backup's groups whose deletion no process confirms.
func (r *rotation) withoutDeleted(b *keptBackup, names []string) []string {
	ids := make([]uint64, len(names))
	for k, name := range names {
		if id := b.check(name).id; id != 0 {
			ids[k] = raftstatus.PublicGroupID(id)
		}
	}
	parallel.Each(len(names), dial.GroupsAtOnce, func(k int) {
		if r.p.IsDeleted(names[k], ids[k]) {
			names[k] = ""
		}
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func firstQuoted(names []string) string {
	quoted := make([]string, len(names))
	for k, name := range names {
		quoted[k] = strconv.Quote(name)
	}
	return print.FirstNames(quoted)
}

// removeBackup deletes a backup directory. It first renames it as incomplete, so that an
// interruption leaves no partial backup under the name of a complete one.
func removeBackup(path string) error {
	if !strings.Contains(filepath.Base(path), incompleteInfix) {
		if err := synced.Rename(path, path+incompleteInfix+"0"); err != nil {
			return err
		}
		path += incompleteInfix + "0"
	}
	return os.RemoveAll(path)
}
