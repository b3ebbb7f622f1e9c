//go:build unix

package raftctl

import (
	"path/filepath"
	"syscall"
	"testing"
)

func TestVerifyDoesNotWaitForAListThatIsAPipe(t *testing.T) {
	dir := t.TempDir()
	must(t, syscall.Mkfifo(filepath.Join(dir, contentsName), 0o600))
	timed(t, exitFailed, contentsName+" is a directory, a pipe or a device", "verify", dir)
}
