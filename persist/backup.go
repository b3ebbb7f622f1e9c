package persist

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// A Backup is an open backup of a group. The reader returns the data of a snapshot of the group:
// the sessions of its clients, and the state of its state machine. The data is uncompressed, even
// if the file is compressed.
type Backup struct {
	node.SnapshotReader
	// Group is the name of the group.
	Group string
	// Meta describes the snapshot. It has no handle.
	Meta node.SnapshotMeta
}

// WriteBackup writes a backup of a group. state is the data of a snapshot, which meta describes:
//
//	r, err := storage.OpenSnapshot(meta)
//	...
//	err = persist.WriteBackup(w, group, meta, io.NewSectionReader(r, 0, r.Size()))
//
// A file is a complete backup only after WriteBackup has returned nil. WriteBackup needs little
// memory.
func WriteBackup(w io.Writer, group string, meta node.SnapshotMeta, state io.Reader) error {
	h := snapshot.Header{Salt: rand.Uint64(), Owner: backupOwner(group), Meta: meta}
	if err := snapshot.Write(w, h, state); err != nil {
		return fmt.Errorf("persist: writing a backup of the group %q: %w", group, err)
	}
	return nil
}

// backupOwner returns the placeholder owner that the header of every backup contains, because a
// backup belongs to no member.
func backupOwner(group string) snapshot.Owner { return snapshot.Owner{Group: group, Key: 1, ID: 1} }

// OpenBackup opens a backup, and first reads all of it. If anything is damaged or missing, the
// error matches [ErrDamaged]. If a newer version has written the backup, the error matches
// [ErrVersion].
func OpenBackup(name string) (*Backup, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("persist: the backup %s is a directory, a pipe or a device: want "+
			"a file", name)
	}
	file, err := vfs.OS{}.Open(name)
	if err != nil {
		return nil, fmt.Errorf("persist: opening a backup: %w", err)
	}
	h, reader, err := snapshot.Read(file)
	if err == nil {
		return &Backup{SnapshotReader: reader, Group: h.Group, Meta: h.Meta}, nil
	}
	defer file.Close()
	if packer := packerOf(file); packer != "" {
		return nil, fmt.Errorf("%w: backup %s is packed with %s: unpack it", ErrDamaged, name,
			packer)
	}
	if d := (*DamageError)(nil); errors.As(err, &d) {
		return nil, fmt.Errorf("%w: backup %s at offset %d: %s; use another copy, or an earlier "+
			"backup", ErrDamaged, name, d.Offset, d.Detail)
	}
	return nil, fmt.Errorf("persist: reading the backup %s: %w", name, err)
}

// packerOf returns the name of the compression or archive program that has created a file, or "".
func packerOf(file io.ReaderAt) string {
	const tarMagicOffset = 257
	start := make([]byte, 512)
	_, _ = file.ReadAt(start, 0) // after an error, start contains zeros, which match no program
	for packer, magic := range map[string]string{
		"gzip": "\x1f\x8b", "zstd": "\x28\xb5\x2f\xfd", "xz": "\xfd7zXZ", "bzip2": "BZh",
		"zip": "PK\x03\x04",
	} {
		if bytes.HasPrefix(start, []byte(magic)) {
			return packer
		}
	}
	if bytes.HasPrefix(start[tarMagicOffset:], []byte("ustar")) {
		return "tar"
	}
	return ""
}
