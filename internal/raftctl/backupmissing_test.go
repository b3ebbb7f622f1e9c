package raftctl

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// openFilled opens a group in each of the processes, and adds its name to its list.
func openFilled(t *testing.T, name string, all ...*simtest.Process) (members []*list) {
	t.Helper()
	for _, p := range all {
		members = append(members, openAs(t, p, name, p.Options))
	}
	propose(t, members[0], name)
	time.Sleep(time.Second) // until all members have it
	return members
}

// openAs opens a group in a process that may be killed.
func openAs(t *testing.T, p *simtest.Process, name string, o raftactor.Options) *list {
	t.Helper()
	v, err := raftactor.Open(p.System, name, o, add)
	must(t, err)
	t.Cleanup(func() { v.Close(t.Context()) })
	return v
}

// alone returns the options of a group that has only one member, in p.
func alone(p *simtest.Process) raftactor.Options {
	o := p.Options
	o.Founders, o.ID = "1="+p.Address, 1
	return o
}

// backUpAt runs backup --all into a new directory, and returns that directory.
func backUpAt(t *testing.T, p *simtest.Process, code int, want string, flags ...string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "monday")
	timed(t, code, want,
		append([]string{"backup", "--all", dir, "--insecure", "--at", p.Address}, flags...)...)
	return dir
}

func TestABackupNamesAClosedGroupAndHasTheOthers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		openFilled(t, "ann", p)
		must(t, openFilled(t, "bob", p)[0].Close(t.Context()))

		dir := backUpAt(t, p, exitFailed, `"bob": stored at `+p.Address+", but not open")
		timed(t, exitFailed, `group "bob" is missing`, "verify", dir)
		timed(t, exitOK, `group "bob" is missing`, "verify", "--allow-missing", dir)
		restored := t.TempDir()
		timed(t, exitOK, `group "bob" is missing`, "restore", "--all", dir, restored)
		expectStored(t, restored, "ann")

		t.Setenv("RAFTCTL_ALLOW_MISSING", "true")
		timed(t, exitOK, "intact", "verify", dir)
		must(t, os.Remove(filepath.Join(dir, "ann.backup")))
		timed(t, exitFailed, "ann.backup is missing", "verify", dir)
	})
}

func TestAStoredBackupNamesTheProcessesThatReportedNoClosedGroups(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		openFilled(t, "ann", p)
		backup := backupCopy{t, backUpAt(t, p, exitOK, "1 group")}
		const listName = "00-contents.json"
		fields := backup.read(listName)[len("{"):]
		backup.write(listName, append([]byte(`{"unchecked":["db2:7000"],`), fields...))

		const want = "stored but not open at db2:7000 are missing"
		timed(t, exitOK, want, "verify", backup.dir)
		restored := t.TempDir()
		timed(t, exitOK, want, "restore", "--all", backup.dir, restored)
		expectStored(t, restored, "ann")
	})
}

func TestABackupFindsAClosedGroupInAnyStore(t *testing.T) {
	for name, configure := range map[string]func(t *testing.T, ann, bob *raftactor.Options){
		"another Dir": func(t *testing.T, _, bob *raftactor.Options) { bob.Dir = t.TempDir() },
		"the program's store": func(t *testing.T, ann, bob *raftactor.Options) {
			store, err := persist.Open(t.TempDir(), persist.Options{SegmentBytes: segmentBytes})
			must(t, err)
			t.Cleanup(func() { store.Close() })
			ann.Dir, ann.Store, bob.Dir, bob.Store = "", store, "", store
		},
	} {
		simulateAs(t, name, func(t *testing.T) {
			ann := loneFounder(t, t.TempDir())
			bob, system := ann, newSystem()
			configure(t, &ann, &bob)
			propose(t, listCalled(t, system, "ann", ann), "a")
			v := listCalled(t, system, "bob", bob)
			propose(t, v, "b")
			must(t, v.Close(t.Context()))
			p := &simtest.Process{Address: ann.Address}
			backUpAt(t, p, exitFailed, `"bob"`)
			if bob.Dir != "" {
				must(t, os.RemoveAll(bob.Dir))
				backUpAt(t, p, exitOK, "1 group")
			}
		})
	}
}

func TestABackupNamesAGroupThatAPeerHasForgottenToOpen(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		ann, bob := openFilled(t, "ann", all...)[2], openAs(t, all[2], "bob", alone(all[2]))
		propose(t, bob, "b")
		must(t, ann.Close(t.Context()))
		must(t, bob.Close(t.Context()))
		all[2].Restart()
		openFilled(t, "ann", all[2])
		backUpAt(t, all[0], exitFailed, `"bob": stored at `+all[2].Address)
	})
}

func TestAClosedMemberOfARunningOrDeletedGroupIsNotMissing(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		openFilled(t, "ann", all...)
		bob := openFilled(t, "bob", all...)
		must(t, bob[2].Close(t.Context()))
		backUpAt(t, all[2], exitOK, "2 groups")
		must(t, bob[0].Delete(withDeadline(t)))
		backUpAt(t, all[2], exitOK, "1 group")

		// The tombstones say nothing about a new group of the name.
		must(t, bob[1].Close(t.Context()))
		successor := openAs(t, all[1], "bob", alone(all[1]))
		propose(t, successor, "b")
		must(t, successor.Close(t.Context()))
		backUpAt(t, all[2], exitFailed, `"bob": stored at `+all[1].Address+",")
	})
}

func TestAGroupThatWasNeverBootstrappedIsNotMissing(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		openFilled(t, "ann", all...)
		must(t, openAs(t, all[0], "bob", all[0].Options).Close(t.Context()))
		backUpAt(t, all[0], exitOK, "1 group")
	})
}

func TestABackupNamesAGroupThatHasMovedToAProcessThatIsDown(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		openFilled(t, "ann", all...)
		for _, v := range openFilled(t, "bob", all...)[:2] {
			must(t, v.Leave(withDeadline(t)))
		}
		backUpAt(t, all[0], exitOK, "2 groups")
		all[2].Kill()
		time.Sleep(5 * time.Second)
		dir := backUpAt(t, all[0], exitFailed, `"bob": it has left `+all[0].Address)
		timed(t, exitFailed, `group "bob" is missing`, "verify", dir)
		backUpAt(t, all[0], exitOK, "1 group", "--except", "bob")
	})
}

func TestExceptOmitsGroupsOnPurpose(t *testing.T) {
	simulate(t, func(t *testing.T) {
		all := simtest.Of(t).Processes(3)
		openFilled(t, "ann", all...)
		for _, v := range openFilled(t, "closed", all...) {
			must(t, v.Close(t.Context()))
		}
		openAs(t, all[0], "new", all[0].Options) // it has no quorum
		openFilled(t, "cache", all...)

		dir := backUpAt(t, all[0], exitOK, "1 group", "--except=closed,new,cache,unknown")
		want := []string{contentsName, "ann.backup"}
		if got := namesIn(t, dir); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		timed(t, exitOK, "omits on purpose: cache, closed, new, unknown", "verify", dir)
		backUpAt(t, all[0], exitFailed, `"closed"`, "--except=new")
		backUpAt(t, all[0], exitFailed, "leaves no group", "--except=ann,new,cache")
		timed(t, exitUsage, "--except needs --all", "backup", "b", "--except=a", "--at=db1:1")
	})
}

func TestABackupHasAllPartitionsOrNone(t *testing.T) {
	simulate(t, func(t *testing.T) {
		const first, second = "shop.durable.0-of-2", "shop.durable.1-of-2"
		p := simtest.Of(t).Processes(1)[0]
		openFilled(t, "shop", p)
		openFilled(t, first, p)
		dir := backUpAt(t, p, exitFailed, `group "`+second+`": no process has it open`)
		left := namesIn(t, filepath.Dir(dir))
		if len(left) != 1 || !strings.Contains(left[0], incompleteInfix) {
			t.Fatalf("got %v, want an incomplete backup", left)
		}
		timed(t, exitFailed, second, "verify", "--allow-missing",
			filepath.Join(filepath.Dir(dir), left[0]))
		backUpAt(t, p, exitFailed, "all of them or none", "--except", second)
		backUpAt(t, p, exitOK, "1 group", "--except", first+","+second)
	})
}

// fillMember creates a member with a command in a store.
func fillMember(t *testing.T, store *persist.Store, group string) {
	m, err := store.Open(group, 1)
	must(t, err)
	must(t, m.Log().Append([]node.Entry{
		{Index: 1, Term: 1, Kind: node.EntryConfiguration, Data: node.Voters(1).Encode()},
		{Index: 2, Term: 1, Kind: node.EntryCommand, Data: []byte("a")},
	}))
	must(t, rescue.Commit(m))
	must(t, m.Close())
}

func TestABackupNamesAGroupThatARepairHasEmptied(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts, _ := repairedStore(t)
		for _, h := range hosts[1:] {
			h.options.Dir = t.TempDir()
		}
		for _, h := range hosts {
			h.start("other")
		}
		time.Sleep(10 * time.Second)
		at := hosts[0].options.Address
		backUpAt(t, &simtest.Process{Address: at}, exitFailed, `"g0001", "g0002": stored at `+at)
	})
}

func TestABackupNamesClosedGroupsOnAllPagesOfTheList(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		openFilled(t, "open", p)
		store, err := persist.Open(t.TempDir(), persist.Options{SegmentBytes: segmentBytes})
		must(t, err)
		defer store.Close()
		for k := range 1001 {
			fillMember(t, store, strconv.Itoa(k))
		}
		_, err = raftactor.StoredGroups(p.System, raftactor.Options{Store: store})
		must(t, err)
		backUpAt(t, p, exitFailed, "has backups of 1 group, and lacks 1001 groups")
	})
}

func TestAGroupThatIsOpenInTooFewProcessesIsMissing(t *testing.T) {
	closeAll := func(t *testing.T, members ...*list) {
		for _, v := range members {
			must(t, v.Close(t.Context()))
		}
	}
	for name, prepare := range map[string]func(*testing.T, []*simtest.Process){
		"just closed in two": func(t *testing.T, all []*simtest.Process) {
			closeAll(t, openFilled(t, "eve", all...)[1:]...)
		},
		"long closed in two": func(t *testing.T, all []*simtest.Process) {
			closeAll(t, openFilled(t, "eve", all...)[1:]...)
			time.Sleep(time.Minute)
		},
		"closed in one, and one is down": func(t *testing.T, all []*simtest.Process) {
			closeAll(t, openFilled(t, "eve", all...)[1])
			all[2].Kill()
			time.Sleep(time.Minute)
		},
		"opened by one founder": func(t *testing.T, all []*simtest.Process) {
			openAs(t, all[0], "eve", all[0].Options)
		},
	} {
		simulateAs(t, name, func(t *testing.T) {
			all := simtest.Of(t).Processes(3)
			openFilled(t, "ann", all...)
			prepare(t, all)
			for _, p := range all[:2] {
				dir := backUpAt(t, p, exitFailed,
					`"eve": it has no quorum, and is not open at `+all[1].Address)
				restored := t.TempDir()
				timed(t, exitOK, `group "eve" is missing`, "restore", "--all", dir, restored)
				expectStored(t, restored, "ann")
			}
			backUpAt(t, all[0], exitOK, "1 group", "--except=eve")
			backUpAt(t, all[0], exitFailed, "no group can be copied", "--except=ann")
		})
	}
}
