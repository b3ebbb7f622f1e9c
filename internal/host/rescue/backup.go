package rescue

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/raftactor/persist"
)

const gzipMagic = "\x1f\x8b"

// OpenBackup opens and verifies a backup, which may be a pipe or compressed with gzip. The name "-"
// is the standard input. These kinds of backup need a temporary copy. OpenBackup creates it in dir
// or its nearest existing parent, because a container may have no other writable place.
func OpenBackup(name, dir string) (*persist.Backup, error) {
	file := os.Stdin
	if name != "-" {
		var err error
		if file, err = os.Open(name); err != nil {
			return nil, fmt.Errorf("opening a backup: %w", err)
		}
		defer file.Close()
	}
	in := bufio.NewReader(file)
	if isGzip(in) {
		plain, err := gzip.NewReader(in)
		if err != nil {
			return nil, fmt.Errorf("unpacking the backup %s: %w", file.Name(), err)
		}
		return openCopy(plain, file.Name(), dir)
	}
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() && name != "-" {
		return persist.OpenBackup(name)
	}
	return openCopy(in, file.Name(), dir)
}

// CopyUnpacked copies the content of a file, and decompresses it if it is in gzip format.
func CopyUnpacked(to io.Writer, name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	in := bufio.NewReader(file)
	var plain io.Reader = in
	if isGzip(in) {
		if plain, err = gzip.NewReader(in); err != nil {
			return err
		}
	}
	_, err = io.Copy(to, plain)
	return err
}

func isGzip(in *bufio.Reader) bool {
	start, _ := in.Peek(len(gzipMagic))
	return string(start) == gzipMagic
}

func openCopy(in io.Reader, name, dir string) (*persist.Backup, error) {
	file, err := os.CreateTemp(nearestExisting(dir), "backup-*.part")
	if err != nil {
		return nil, fmt.Errorf("making a temporary copy of the backup %s: %w", name, err)
	}
	defer os.Remove(file.Name()) // the open backup keeps the data
	_, err = io.Copy(file, in)
	if err = errors.Join(err, file.Close()); errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fmt.Errorf("the backup %s is cut off: %w; use another copy, or an earlier "+
			"backup", name, err)
	} else if err != nil {
		return nil, fmt.Errorf("reading the backup %s: %w", name, err)
	}
	backup, err := persist.OpenBackup(file.Name())
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), file.Name(), name))
	}
	return backup, nil
}
