package raftcluster

import (
	"log/slog"
	"path/filepath"
	"testing"

	"example.com/raftactor/internal/harness/stracetest"
)

// A stopNote that came back after a power cut would claim an orderly stop.
func TestNotesAndTheirRemovalsAreSyncedWithTheirDirectory(t *testing.T) {
	stracetest.Expect(t, func(_ *testing.T, dir string) {
		n := notes{filepath.Join(dir, "c."), slog.Default()}
		for _, which := range []note{founderNote, dataNote, newcomerNote, stopNote} {
			n.write(which, "text")
		}
		n.take(stopNote)
	}, "fsync /c.founder, fsync /, fsync /c.durable, fsync /, fsync /c.new, fsync /, "+
		"unlinkat /c.stopped, fsync /")
}
