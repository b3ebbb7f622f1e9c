package tombstone

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/osfile"
	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/node"
)

// A store contains one file for each group name with tombstones, in one of two directories. Release
// 0.3 wrote them only to Subdir. But a program that predates tombstones may keep its own files
// there, and the names of two groups may differ only in case. So the files that cannot go into
// Subdir go into FallbackSubdir, under unique names.
const (
	Subdir         = "deleted"
	FallbackSubdir = "raftactor-deleted"
)

const (
	lineFormat = "group=%x incarnation=%x left=%t\n"
	// fileBytesMax is far above the size of listMax lines. A file of the program may be larger.
	fileBytesMax = 64 << 10
)

// hasTombstones reports whether a text is from a file of tombstones, and not from a file of the
// program. Either half of a line is enough, so that a damaged file is still reported.
var hasTombstones = regexp.MustCompile(
	`(?m)^group=[0-9a-f]+ inc|incarnation=[0-9a-f]+ left=`).MatchString

// MayExist reports whether the directory of a store may have any tombstones.
func MayExist(dir string) bool {
	_, usualErr := os.Stat(filepath.Join(dir, Subdir))
	_, fallbackErr := os.Stat(filepath.Join(dir, FallbackSubdir))
	return usualErr == nil || fallbackErr == nil
}

// IsFile reports whether a file in [Subdir] has tombstones, and so is not the program's.
func IsFile(path string) bool {
	text, _ := readShared(path) // an unreadable file proves nothing
	return text != ""
}

// Read returns the tombstones of a name in the directory of a store.
func Read(dir, name string) (List, error) {
	if !node.IsGroupName(name) {
		return nil, nil
	}
	// Both files exist only after a rollback or a crash, and then the file in Subdir is the newer
	// one.
	fallback := fallbackFile(dir, name)
	text, err := readText(fallback)
	if err != nil {
		return nil, err
	}
	older, err := parse(text, fallback, name)
	if err != nil {
		return nil, err
	}
	usual := filepath.Join(dir, Subdir, name)
	if text, err = readShared(usual); err != nil {
		return nil, err
	}
	newer, err := parse(text, usual, name)
	return append(older, newer...), err
}

// creating is a lock that is held by a Write that creates Subdir. While Subdir is empty, a
// concurrent Write would mistake it for a directory of the program. The key is the directory of the
// store.
var creating locks.Keyed

// Write replaces the tombstones of a name, durably and atomically. No concurrent call may write the
// same name, or one that differs only in case.
func Write(dir, name string, list List) error {
	var text []byte
	for _, t := range list {
		text = fmt.Appendf(text, lineFormat, uint64(t.Group), uint64(t.Incarnation), t.HasLeft)
	}
	unlock := creating.Lock(dir)
	if _, err := os.Lstat(filepath.Join(dir, Subdir)); err == nil {
		unlock()
	} else {
		defer unlock()
	}
	usual, fallback := filepath.Join(dir, Subdir, name), fallbackFile(dir, name)
	former, err := readShared(usual)
	if err != nil {
		return err
	}
	if former == "" && !mayCreate(usual) {
		return replace(fallback, text)
	}
	err = replace(usual, text)
	if former == "" && errors.Is(err, fs.ErrPermission) { // Subdir belongs to the program
		return replace(fallback, text)
	}
	if err != nil {
		return err
	}
	if _, err := os.Lstat(fallback); err == nil {
		defer synced.Dir(filepath.Dir(fallback))
	}
	return os.RemoveAll(fallback)
}

func fallbackFile(dir, name string) string {
	return filepath.Join(dir, FallbackSubdir, groupfile.Unique(name))
}

func parse(text, file, name string) (list List, err error) {
	for line := range strings.Lines(text) {
		var t Tombstone
		_, err := fmt.Sscanf(line, lineFormat, &t.Group, &t.Incarnation, &t.HasLeft)
		if err != nil {
			return nil, fmt.Errorf("%s is corrupted (%w): remove it, when no member of a deleted "+
				"group %q is left", file, err, name)
		}
		list = append(list, t)
	}
	return list, nil
}

// readShared is like readText, for a file in Subdir, which the program may use, too. It returns ""
// for a file that belongs to the program.
func readShared(file string) (string, error) {
	text, err := readText(file)
	if errors.Is(err, fs.ErrPermission) || err == nil && !hasTombstones(text) {
		return "", nil
	}
	return text, err
}

// readText returns the text of a regular file with exactly this name, or nothing.
func readText(file string) (string, error) {
	exists, err := groupfile.Has(os.DirFS(filepath.Dir(file)), filepath.Base(file))
	if err != nil {
		return "", fmt.Errorf("looking for %s: %w", file, err)
	}
	if !exists {
		return "", nil
	}
	f, err := descriptors.Open(os.Open, file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, fileBytesMax))
	return string(text), err
}

// mayCreate reports whether a new file in Subdir disturbs neither the program nor another group.
func mayCreate(file string) bool {
	subdir := filepath.Dir(file)
	_, err := os.Lstat(subdir)
	mayUseSubdir := errors.Is(err, fs.ErrNotExist) || !isOfProgram(subdir)
	return mayUseSubdir && groupfile.IsFree(os.DirFS(subdir), filepath.Base(file))
}

// isOfProgram reports whether Subdir belongs to the program: it is not a directory, or contains no
// tombstones. The temporary files of an interrupted Write count as tombstones if there is nothing
// else.
func isOfProgram(subdir string) bool {
	if info, err := os.Stat(subdir); err != nil || !info.IsDir() {
		return true
	}
	d, err := descriptors.Open(os.Open, subdir)
	if err != nil {
		return true
	}
	defer d.Close()
	for hasFiles, hasRemains := false, false; ; {
		names, err := d.Readdirnames(1) // usually the first one decides
		if err != nil {
			return hasFiles || !hasRemains
		}
		if strings.HasPrefix(names[0], temporaryPrefix) {
			hasRemains = true
			continue
		}
		if text, _ := readShared(filepath.Join(subdir, names[0])); text != "" {
			return false
		}
		hasFiles = true
	}
}

// temporaryPrefix begins the name of a file that is being written. No group name begins with it.
const temporaryPrefix = ".tombstones-"

// replace writes a file in a subdirectory of a store, durably and atomically.
func replace(name string, text []byte) error {
	subdir := filepath.Dir(name)
	if err := checkSimulatedDisk(name, text); err != nil {
		return err
	}
	// Use Mkdir, not MkdirAll: if the store's directory is gone, it must not be created again.
	switch err := os.Mkdir(subdir, 0o700); {
	case err == nil:
		// The removal succeeds only if the write has failed, and has left the directory empty. An
		// empty directory would be mistaken for the program's.
		defer os.Remove(subdir)
	case !errors.Is(err, fs.ErrExist):
		return err
	}
	options := synced.Options{TempPattern: temporaryPrefix, RequireDirSync: true}
	err := synced.Replace(name, options, func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
	if err != nil {
		return err
	}
	return osfile.SyncDir(filepath.Dir(subdir))
}

// checkSimulatedDisk returns the error that a simulated disk injects for writing a new file.
// Outside of a simulation, it returns nil.
func checkSimulatedDisk(name string, text []byte) error {
	if d := disk.Below(name); d != nil {
		return d.Change(int64(len(text)))
	}
	return nil
}
