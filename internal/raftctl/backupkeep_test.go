package raftctl

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// These names are part of the format of a directory of backups.
const (
	contentsName     = "00-contents.json"
	incompleteInfix  = ".incomplete-"
	backupTimeLayout = "2006-01-02T150405Z"
)

func TestTheLastBackupOfAReplacedGroupStays(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		var want []string
		for _, report := range []string{"", `last backup of the former group "list"`} {
			o := raftactor.Options{Address: freeAddress(t)}
			propose(t, foundList(t, o), "a")
			var name string
			for range 3 {
				time.Sleep(time.Minute)
				name = time.Now().UTC().Format(backupTimeLayout)
				timed(t, exitOK, report, "backup", "--all", dir, "--keep=1", "--insecure", "--at",
					o.Address)
			}
			want = append(want, name)
		}
		if got := namesIn(t, dir); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

// A nightly is a directory in which backups rotate.
type nightly struct {
	t       *testing.T
	dir, at string
}

// run takes the next backup, and returns its name and the notes.
func (n nightly) run(code int, flags ...string) (name, notes string) {
	n.t.Helper()
	time.Sleep(time.Minute)
	name = time.Now().UTC().Format(backupTimeLayout)
	got, _, notes := ctl(append([]string{"backup", "--all", n.dir, "--insecure", "--at", n.at},
		flags...)...)
	if got != code {
		n.t.Fatalf("got code %d and %q, want %d", got, notes, code)
	}
	return name, notes
}

func (n nightly) expect(want ...string) {
	n.t.Helper()
	if got := namesIn(n.t, n.dir); !slices.Equal(got, want) {
		n.t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheLastBackupOfAGroupExpiresOnlyAfterItsDeletion(t *testing.T) {
	for name, c := range map[string]struct {
		code   int
		except string
	}{"missing": {exitFailed, ""}, "excepted": {exitOK, "bob"}} {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			n := nightly{t, t.TempDir(), p.Address}
			openFilled(t, "ann", p)
			bob := openFilled(t, "bob", p)[0]
			n.run(exitOK, "--keep=2")
			last, _ := n.run(exitOK, "--keep=2")
			must(t, bob.Close(t.Context()))
			var names []string
			for range 4 {
				name, _ := n.run(c.code, "--keep=2", "--except="+c.except)
				names = append(names, name)
			}
			n.expect(last, names[2], names[3])

			must(t, openAs(t, p, "bob", p.Options).Delete(withDeadline(t)))
			newest, notes := n.run(exitOK, "--keep=2")
			if n.expect(names[3], newest); notes != "" {
				t.Errorf("got %q, want no note", notes)
			}
		})
	}
}

func TestAGroupThatOnlyAnEarlierBackupKnowsGetsANoteAndKeepsThatBackup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		n := nightly{t, t.TempDir(), all[0].Address}
		openFilled(t, "ann", all...)
		propose(t, openAs(t, all[2], "bob", alone(all[2])), "b")
		last, _ := n.run(exitOK, "--keep=2")
		all[2].Kill()
		var names []string
		for range 3 {
			name, notes := n.run(exitOK, "--keep=2")
			if names = append(names, name); !strings.Contains(notes, `last backup of "bob"`) {
				t.Errorf("got %q, want a note about bob", notes)
			}
		}
		n.expect(last, names[1], names[2])
	})
}

func TestKeepCountsOnlyCompleteBackupsOfThePast(t *testing.T) {
	for name, spoil := range map[string]func(backupCopy){
		"empty":          func(c backupCopy) { c.remove(contentsName, "ann.backup") },
		"without a file": func(c backupCopy) { c.remove("ann.backup") },
		"without a list": func(c backupCopy) { c.remove(contentsName) },
		"a damaged list": func(c backupCopy) { c.write(contentsName, []byte("{")) },
	} {
		simulateAs(t, name, func(t *testing.T) {
			p := simtest.Of(t).Processes(1)[0]
			n := nightly{t, t.TempDir(), p.Address}
			openFilled(t, "ann", p)
			first, _ := n.run(exitOK, "--keep=2")
			future := time.Now().AddDate(4, 0, 0).UTC().Format(backupTimeLayout)
			must(t, os.CopyFS(filepath.Join(n.dir, future), os.DirFS(filepath.Join(n.dir, first))))
			spoiled, _ := n.run(exitOK, "--keep=2")
			spoil(backupCopy{t, filepath.Join(n.dir, spoiled)})

			second, notes := n.run(exitOK, "--keep=2")
			n.expect(first, spoiled, second, future)
			if !strings.Contains(notes, future+" is dated in the future") ||
				!strings.Contains(notes, spoiled+" is not a complete backup") {
				t.Errorf("got %q, want a note about each", notes)
			}
			backupCopy{t, filepath.Join(n.dir, second)}.pack(contentsName, "ann.backup")
			third, _ := n.run(exitOK, "--keep=2")
			n.expect(second, third, future)
		})
	}
}

func TestACorruptedFileDoesNotDisplaceTheLastIntactBackupOfAGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		n := nightly{t, t.TempDir(), p.Address}
		openFilled(t, "ann", p)
		openFilled(t, "bob", p)
		intact, _ := n.run(exitOK, "--keep=2")
		corrupted, _ := n.run(exitOK, "--keep=2")
		backupCopy{t, filepath.Join(n.dir, corrupted)}.write("bob.backup", []byte("x"))
		newest, _ := n.run(exitOK, "--keep=2", "--except=bob")
		n.expect(intact, corrupted, newest)
	})
}

func TestAFailedBackupStaysWhileItHasTheLastBackupOfAGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		n := nightly{t, t.TempDir(), p.Address}
		openFilled(t, "ann", p)
		openFilled(t, "bob", p)
		n.run(exitFailed, "--keep=1", "--at", freeAddress(t))
		failed := namesIn(t, n.dir)[0]
		n.run(exitOK, "--keep=1", "--except=bob")
		newest, _ := n.run(exitOK, "--keep=1", "--except=bob")
		n.expect(failed, newest)
		newest, _ = n.run(exitOK, "--keep=1")
		n.expect(newest)
	})
}
