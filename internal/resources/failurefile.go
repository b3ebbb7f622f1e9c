package resources

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/descriptors"
)

// A FailureFile is the path of a file that implements [hooks.FailureNotes].
type FailureFile string

// FailureFileOf returns the file of a group. Its name contains a hash, because a file system may
// ignore the case of the group's name.
func FailureFileOf(dir, group string) FailureFile {
	name := fmt.Sprintf("failed-%.8x.json", sha256.Sum256([]byte(group)))
	return FailureFile(filepath.Join(dir, name))
}

// Load implements [hooks.FailureNotes].
func (f FailureFile) Load() (failures []hooks.Failure, err error) {
	data, err := descriptors.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &failures); err != nil {
		return nil, fmt.Errorf("decoding %s: %w", f, err)
	}
	return failures, nil
}

// Save implements [hooks.FailureNotes].
func (f FailureFile) Save(failures []hooks.Failure) error {
	if len(failures) == 0 {
		return os.Remove(string(f))
	}
	data, err := json.Marshal(failures)
	if err != nil {
		return err
	}
	return descriptors.WriteFile(string(f), data, 0o600)
}
