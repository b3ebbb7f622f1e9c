package rescue

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/raftactor/persist"
)

// These bytes begin a file of gzip, and a backup of any version (see /persist/FORMAT.md).
const gzipMagic, backupMagic = "\x1f\x8b", "raftsnp\n"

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

// ReadUnpacked calls read with the content of a file, which it decompresses if it is in gzip
// format.
func ReadUnpacked(name string, read func(io.Reader) error) error {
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
	return read(plain)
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
	err = copyBackup(file, in)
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

// copyBackup copies a backup. Any other input may be endless, so it copies only the start, which is
// enough for persist.OpenBackup to name the kind of the file.
func copyBackup(to io.Writer, from io.Reader) error {
	const startBytes = 512
	var start bytes.Buffer
	_, err := io.Copy(io.MultiWriter(to, &start), io.LimitReader(from, startBytes))
	if err == nil && bytes.HasPrefix(start.Bytes(), []byte(backupMagic)) {
		_, err = io.Copy(to, from)
	}
	return err
}
