package persist

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/snapshot"
)

// makeBackup returns a backup and its state, which has two chunks.
func makeBackup(t *testing.T) (backup, state []byte, meta node.SnapshotMeta) {
	t.Helper()
	state = make([]byte, 70_000)
	for i := range state {
		state[i] = byte(rand.Uint32())
	}
	meta = node.SnapshotMeta{
		Index: 9, Term: 4, Time: 1000, Configuration: node.Voters(1, 2, 3), ConfigurationIndex: 3,
	}
	var b bytes.Buffer
	must(t, WriteBackup(&b, "bank", meta, bytes.NewReader(state)))
	return b.Bytes(), state, meta
}

// openBytes opens a backup with this content.
func openBytes(t *testing.T, content []byte) (*Backup, error) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "backup")
	must(t, os.WriteFile(name, content, 0o600))
	return OpenBackup(name)
}

func TestBackup(t *testing.T) {
	content, state, meta := makeBackup(t)
	b, err := openBytes(t, content)
	must(t, err)
	defer b.Close()
	got, err := io.ReadAll(io.NewSectionReader(b, 0, b.Size()))
	if err != nil || !bytes.Equal(got, state) || b.Group != "bank" || !reflect.DeepEqual(b.Meta, meta) {
		t.Errorf("got %d bytes of %q, %+v, %v", len(got), b.Group, b.Meta, err)
	}
}

func TestDamagedBackup(t *testing.T) {
	sampletest.SkipIfShort(t)
	content, _, _ := makeBackup(t)
	name := filepath.Join(t.TempDir(), "backup")
	expectDamage := func(content []byte, what string, at int) {
		t.Helper()
		must(t, os.WriteFile(name, content, 0o600))
		if b, err := OpenBackup(name); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s at %d: got %v, %v", what, at, b, err)
		}
	}
	for at := range content {
		if at > 200 && at < len(content)-50 && at%997 != 0 {
			continue // only some bytes of the state
		}
		content[at] ^= 1 << (at % 8)
		expectDamage(content, "flipped bit", at)
		content[at] ^= 1 << (at % 8)
		expectDamage(content[:at], "cut off", at)
	}
	expectDamage(append(content, 0), "added byte", len(content))
}

func TestBackupOfANewerVersion(t *testing.T) {
	content, _, _ := makeBackup(t)
	binary.LittleEndian.PutUint32(content[8:], snapshot.Version+1)
	end := binary.LittleEndian.Uint32(content[12:]) - 4
	binary.LittleEndian.PutUint32(content[end:], format.Checksum(content[:end]))
	if b, err := openBytes(t, content); !errors.Is(err, ErrVersion) {
		t.Errorf("got %v, %v, want %v", b, err, ErrVersion)
	}
}

// A failed reader or writer leaves no complete backup.
func TestBackupThatFails(t *testing.T) {
	failed := errors.New("failed")
	r := io.MultiReader(bytes.NewReader(make([]byte, 100_000)), errorReader{failed})
	var b bytes.Buffer
	meta := node.SnapshotMeta{Index: 1, Term: 1}
	if err := WriteBackup(&b, "bank", meta, r); !errors.Is(err, failed) {
		t.Errorf("got %v, want %v", err, failed)
	}
	if b, err := openBytes(t, b.Bytes()); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, %v, want %v", b, err, ErrDamaged)
	}
}

type errorReader struct{ err error }

func (r errorReader) Read([]byte) (int, error) { return 0, r.err }
