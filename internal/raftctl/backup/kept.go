package backup

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
)

// A keptBackup is the directory that one run of backup --keep has written.
type keptBackup struct {
	path string
	// stamp is the time of the run, in backupTimeLayout.
	stamp string
	// hasFailed is true if the directory still has its temporary name.
	hasFailed bool
	// isComplete is true if the directory has its list, and all files in that list.
	isComplete bool
	// files maps the name of each group to the path of its backup.
	files map[string]string
	// omitted lists the groups that the list names as missing or excepted.
	omitted []string
	// checked caches the results of check, by group.
	checked map[string]checkedFile
}

// A checkedFile describes the backup of one group.
type checkedFile struct {
	isIntact bool
	id       node.GroupID
}

// readKeptBackup reads the list of a backup, and the names of its files. It returns an error if it
// cannot open a file, as when another user has written the backup, which may then be intact.
func readKeptBackup(path, stamp string, hasFailed bool) (*keptBackup, error) {
	b := &keptBackup{
		path: path, stamp: stamp, hasFailed: hasFailed, files: map[string]string{},
		checked: map[string]checkedFile{},
	}
	set, err := findBackups(path)
	if err != nil {
		return b, readFailure(err)
	}
	list, err := readContents(path) // a backup with a damaged list does not count
	if err := readFailure(err); err != nil {
		return b, err
	}
	if list != nil {
		b.omitted = slices.Clone(list.Excepted)
		for _, m := range list.Missing {
			b.omitted = append(b.omitted, m.Group)
		}
	}
	for _, f := range set.files {
		if err := readFailure(tryOpening(f.path)); err != nil {
			return b, err
		}
	}
	b.files = set.byGroup(list)
	isLacking := func(l listedBackup) bool { return l.SHA256 == "" || b.files[l.Group] == "" }
	b.isComplete = !hasFailed && list != nil && len(list.Unreached) == 0 &&
		!slices.ContainsFunc(list.Groups, isLacking)
	return b, nil
}

// readFailure returns err if the system has failed to read a file that exists, and otherwise nil.
func readFailure(err error) error {
	_, isOfFile := errors.AsType[*fs.PathError](err)
	if !isOfFile || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func tryOpening(path string) error {
	if err := CheckRegular(path); err != nil {
		return err
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return file.Close()
}

// groups returns the names of the groups that have a file, in order.
func (b *keptBackup) groups() []string { return slices.Sorted(maps.Keys(b.files)) }

// check reads the whole file of a group, once. The result is zero if there is no intact file.
func (b *keptBackup) check(name string) checkedFile {
	result, isKnown := b.checked[name]
	if isKnown || b.files[name] == "" || CheckRegular(b.files[name]) != nil {
		return result
	}
	if opened, err := rescue.OpenBackup(b.files[name], filepath.Dir(b.path)); err == nil {
		result = checkedFile{isIntact: true, id: opened.Meta.Configuration.Group}
		_ = opened.Close() // it was only read
	}
	b.checked[name] = result
	return result
}
