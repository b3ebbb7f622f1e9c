package tombstone

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// TryWrite returns an error if the directory of a store has no room for a tombstone, or cannot be
// written. It leaves nothing behind, and does not wait for a sync.
func TryWrite(dir string) error {
	subdir, err := os.MkdirTemp(dir, temporaryPrefix) // the first tombstone needs a directory, too
	if err != nil {
		return err
	}
	name, text := filepath.Join(subdir, "trial"), fmt.Appendf(nil, lineFormat, 0, 0, false)
	if err = checkSimulatedDisk(name, text); err == nil {
		err = os.WriteFile(name, text, 0o600)
	}
	return errors.Join(err, os.RemoveAll(subdir))
}
