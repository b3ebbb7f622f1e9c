package raftctl

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"example.com/raftactor/internal/harness/simtest"
)

// obeyPermissions makes a process of root act as an ordinary user until the end of the test.
func obeyPermissions(t *testing.T) {
	if os.Geteuid() != 0 {
		return
	}
	t.Setenv("TMPDIR", "/tmp") // any user can write there; Setenv also panics in a parallel test
	t.Setenv("GOTMPDIR", "")
	if err := syscall.Seteuid(65532); err != nil {
		t.Skip("root needs the right to change its user:", err)
	}
	t.Cleanup(func() { must(t, syscall.Seteuid(0)) })
}

func TestAnUnreadableBackupIsLeftAlone(t *testing.T) {
	obeyPermissions(t)
	for name, file := range map[string]string{
		"directory": ".", "list": contentsName, "backup": "ann.backup",
	} {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			n := nightly{t, t.TempDir(), p.Address}
			openFilled(t, "ann", p)
			first, _ := n.run(exitOK, "--keep=1")
			must(t, os.Chmod(filepath.Join(n.dir, first, file), 0))
			defer os.Chmod(filepath.Join(n.dir, first, file), 0o700)
			for range 3 {
				last, notes := n.run(exitOK, "--keep=1")
				if n.expect(first, last); !strings.Contains(notes, first+" cannot be read") {
					t.Errorf("got %q, want a note about %s", notes, first)
				}
			}
		})
	}
}

func TestABackupThatCannotBeDeletedDoesNotStopTheRotation(t *testing.T) {
	obeyPermissions(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		n := nightly{t, t.TempDir(), p.Address}
		openFilled(t, "ann", p)
		first, _ := n.run(exitOK, "--keep=1")
		must(t, os.Chmod(filepath.Join(n.dir, first), 0o500))
		left := first + incompleteInfix + "0"
		defer os.Chmod(filepath.Join(n.dir, left), 0o700)
		for range 3 {
			last, notes := n.run(exitFailed, "--keep=1")
			if n.expect(left, last); !strings.Contains(notes, "delete it yourself") {
				t.Errorf("got %q, want the remedy", notes)
			}
		}
	})
}
