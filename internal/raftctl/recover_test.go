package raftctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

type list = raftactor.Value[[]string, string, int]

func add(s *[]string, item string) (int, error) {
	*s = append(*s, item)
	return len(*s), nil
}

// withDeadline returns a context for requests to members. They take much less time.
func withDeadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// openList starts a member of a replicated list in an actor system of its own.
func openList(t *testing.T, o raftactor.Options) *list {
	t.Helper()
	o.Insecure = o.Address != "" || o.Founders != "" || o.Join != ""
	o.InMemory = o.Dir == "" && o.Store == nil
	v, err := raftactor.Open(newSystem(), "list", o, add)
	must(t, err)
	t.Cleanup(func() { _ = v.Close(context.Background()) })
	return v
}

// foundList is openList for a member that bootstraps a group alone at its Address.
func foundList(t *testing.T, o raftactor.Options) *list {
	t.Helper()
	o.Founders = "1=" + o.Address
	return openList(t, o)
}

// propose adds items to a list.
func propose(t *testing.T, v *list, items ...string) {
	t.Helper()
	for _, item := range items {
		_, err := v.Propose(withDeadline(t), item)
		must(t, err)
	}
}

func expectList(t *testing.T, v *list, want ...string) {
	t.Helper()
	var got []string
	must(t, v.Read(withDeadline(t), func(s *[]string) { got = append(got, *s...) }))
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// awaitConflict waits until a member reports that another one belongs to another group.
func awaitConflict(t *testing.T, v *list) {
	t.Helper()
	ctx := withDeadline(t)
	for {
		var unhealthy *raft.UnhealthyError
		if errors.As(v.Health(ctx), &unhealthy) {
			for _, p := range unhealthy.Problems {
				if p.Kind == raft.Problem_GROUP_CONFLICT && strings.Contains(p.Detail, "recovered") {
					return
				}
			}
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			t.Fatalf("got %v, want GROUP_CONFLICT", unhealthy)
		}
	}
}

// openGroup starts a group of three members. options returns those of a member.
func openGroup(t *testing.T) (members map[uint64]*list, options func(id uint64) raftactor.Options) {
	t.Helper()
	var founders []string
	for id := 1; id <= 3; id++ {
		founders = append(founders, fmt.Sprintf("%d=%s", id, freeAddress(t)))
	}
	dir := t.TempDir()
	options = func(id uint64) raftactor.Options {
		return raftactor.Options{
			ID: id, Founders: strings.Join(founders, ","), Dir: filepath.Join(dir, fmt.Sprint(id)),
		}
	}
	members = map[uint64]*list{}
	for id := uint64(1); id <= 3; id++ {
		members[id] = openList(t, options(id))
	}
	return members, options
}

// A member whose store was repaired gets its data from the group, and has a vote again.
func TestRepairedMemberReturns(t *testing.T) {
	simulate(t, func(t *testing.T) {
		members, options := openGroup(t)
		propose(t, members[1], "secretsecret", "b")
		expectList(t, members[3], "secretsecret", "b")
		must(t, members[3].Close(t.Context()))
		spoil(t, options(3).Dir)
		if code, out, errs := ctl("wal", "repair", options(3).Dir, "-yes"); code != exitOK ||
			!strings.Contains(out, "from nothing: list/3") {
			t.Fatalf("got %d, %s%s", code, out, errs)
		}
		repaired := openList(t, options(3))
		expectList(t, repaired, "secretsecret", "b")
		for isVoter := false; !isVoter; time.Sleep(10 * time.Millisecond) {
			status, err := repaired.Status(withDeadline(t))
			must(t, err)
			isVoter = slices.ContainsFunc(status.Members, func(m *raft.MemberInfo) bool {
				return m.Id == 3 && m.Voter && m.Incarnation == status.Incarnation
			})
		}
		must(t, members[1].Close(t.Context()))
		propose(t, repaired, "c") // with the votes of 2 and 3
	})
}

// Two of three members are lost. The third one founds a new group with all its data, and others
// join it. When an old member comes back, nothing mixes.
func TestRecoverAfterALostMajority(t *testing.T) {
	simulate(t, func(t *testing.T) {
		members, options := openGroup(t)
		propose(t, members[2], "a", "b", "c")
		expectList(t, members[1], "a", "b", "c")
		if code, _, errs := ctl("recover", options(1).Dir, "-group", "list",
			"-yes"); code != exitFailed ||
			!strings.Contains(errs, "another store uses the directory") {
			t.Errorf("running member: got %d and %q", code, errs)
		}
		for _, v := range members {
			must(t, v.Close(t.Context()))
		}
		must(t, os.RemoveAll(options(2).Dir))

		code, out, errs := ctl("recover", options(1).Dir, "-group", "list", "-yes")
		t.Logf("got %d\n%s%s", code, out, errs)
		if code != exitOK {
			t.Fatal("recovery failed")
		}
		first := openList(t, options(1))
		expectList(t, first, "a", "b", "c")
		address, dir := first.PID().Address, t.TempDir()
		for id := uint64(4); id <= 5; id++ {
			joined := openList(t, raftactor.Options{
				ID: id, Join: address, Address: freeAddress(t), Dir: filepath.Join(dir,
					fmt.Sprint(id)),
			})
			propose(t, joined, fmt.Sprint(id))
		}

		old := openList(t, options(3))
		awaitConflict(t, first)
		awaitConflict(t, old)
		expectList(t, first, "a", "b", "c", "4", "5")
		if status, err := first.Status(t.Context()); err != nil || len(status.Members) != 3 {
			t.Errorf("got %v and %v, want 3 members", status, err)
		}
	})
}

// makeMember makes a store with a member of the group a, whose log ends in a term, and one of the
// group b.
func makeMember(t *testing.T, id node.ID, group node.GroupID, term node.Term, last node.Index) string {
	t.Helper()
	dir := t.TempDir()
	must(t, rescue.WithStore(dir, func(s *persist.Store) error {
		for _, name := range []string{"a", "b"} {
			m, err := s.Open(name, id)
			must(t, err)
			c := node.Voters(1, 2, 3)
			c.Group = group
			entries := []node.Entry{{Index: 1, Term: term, Kind: node.EntryConfiguration, Data: c.Encode()}}
			for i := node.Index(2); i <= last; i++ {
				entries = append(entries, node.Entry{Index: i, Term: term, Kind: node.EntryCommand})
			}
			must(t, m.Log().SetHardState(node.HardState{Term: term}))
			must(t, m.Log().Append(entries))
			m.Log().SetCommit(last - 1)
			must(t, rescue.Commit(m))
			must(t, m.Close())
		}
		return nil
	}))
	return dir
}

// membersOf returns the members of a store by name.
func membersOf(t *testing.T, dir string) map[string]persist.MemberInfo {
	t.Helper()
	i, err := persist.Inspect(dir)
	must(t, err)
	members := map[string]persist.MemberInfo{}
	for _, m := range i.Members {
		m.Bytes = 0 // it depends on the segments
		members[m.String()] = m
	}
	return members
}

// Of several survivors, the one with the newest log continues. Other groups stay as they are, and
// so does everything without -yes.
func TestRecoverTakesTheNewestLog(t *testing.T) {
	sampletest.SkipIfQuick(t)
	long, newest := makeMember(t, 1, 7, 4, 20), makeMember(t, 2, 7, 5, 10)
	before := []string{snapshotOf(t, long), snapshotOf(t, newest)}
	code, out, errs := ctl("recover", long, newest, "-group", "a")
	if code != exitOK || errs != "" || before[0] != snapshotOf(t, long) || before[1] != snapshotOf(t, newest) {
		t.Errorf("without -yes: got %d, %q, or changes", code, errs)
	}
	for _, want := range []string{
		"\na/2    10         5         9 ", "3 voters, of which 2 survived", "That is a quorum",
		"Member 2 has the newest log", "Entries after 10 are missing", "Entries 10 to 10 are kept", "repeat the command with --yes",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}

	was := membersOf(t, newest)
	code, out, errs = ctl("recover", long, newest, "-group", "a", "-yes", "-force")
	if code != exitOK || errs != "" || !strings.Contains(out, "Options.ID from 4 on") {
		t.Errorf("got %d, %q and\n%s", code, errs, out)
	}
	now := membersOf(t, newest)
	recovered := now["a/2"]
	if c := recovered.Configuration; c.Group == 7 || c.Group == 0 || len(c.Members) != 1 || !c.IsVoter(2) ||
		recovered.Last != 11 || recovered.Commit != 11 || recovered.LastTerm != 6 {
		t.Errorf("got %+v", recovered)
	}
	if !reflect.DeepEqual(now["b/2"], was["b/2"]) {
		t.Errorf("the other group has changed: got %+v, want %+v", now["b/2"], was["b/2"])
	}
	if kept := membersOf(t, filepath.Join(newest, "old-1")); !reflect.DeepEqual(kept, was) {
		t.Errorf("the copy has %+v, want %+v", kept, was)
	}
	if others := membersOf(t, long); len(others) != 1 || others["b/1"].Last != 20 {
		t.Errorf("got %v in the other directory, want only b/1", others)
	}
}

func TestRecoverRejectsWrongDirectories(t *testing.T) {
	sampletest.SkipIfQuick(t)
	dir, other, damaged := makeMember(t, 1, 7, 4, 20), makeMember(t, 2, 8, 4, 20), makeStore(t)
	spoil(t, damaged)
	locked := makeMember(t, 3, 7, 4, 2)
	lock, err := persist.Lock(locked)
	must(t, err)
	defer lock.Close()
	for want, args := range map[string][]string{
		"it has members of: a, b": {dir, "-group", "c"},
		"different groups":        {dir, other, "-group", "a"},
		"is corrupted":            {damaged, "-group", "a"},
		"has no store":            {t.TempDir(), "-group", "a"},
		"named twice":             {dir, dir + "/.", "-group", "a"},
		`"a": leave it out`:       {dir, makeMember(t, 3, 0, 1, 1), "-group", "a"},
		"another store uses":      {locked, "-group", "c"}, // before it is read
	} {
		before := snapshotOf(t, dir)
		code, out, errs := ctl(append([]string{"recover", "-yes"}, args...)...)
		if code != exitFailed || out != "" || !strings.Contains(errs, want) || snapshotOf(t, dir) != before {
			t.Errorf("got %d, %q and %q, want %q", code, out, errs, want)
		}
	}
}

func TestRepair(t *testing.T) {
	dir := makeStore(t)
	if code, out, _ := ctl("wal", "repair", dir, "-yes"); code != exitOK ||
		!strings.Contains(out, "not corrupted") {
		t.Errorf("undamaged store: got %d and %q", code, out)
	}
	file := spoil(t, dir)
	before := snapshotOf(t, dir)
	code, out, errs := ctl("wal", "repair", dir)
	if code != exitFailed || errs != "" || snapshotOf(t, dir) != before || !strings.Contains(out, "loses these files: "+file) {
		t.Errorf("without -yes: got %d, %q and\n%s", code, errs, out)
	}
	code, out, errs = ctl("wal", "repair", dir, "-yes")
	if code != exitOK || errs != "" || !strings.Contains(out, "former files are in "+filepath.Join(dir, "old-1")) {
		t.Errorf("got %d, %q and\n%s", code, errs, out)
	}
	if code, out, _ := ctl("wal", "verify", dir); code != exitOK {
		t.Errorf("the repaired store: got %d and\n%s", code, out)
	}
}

// The second survivor must not come back under its ID in the old group.
func TestJoinedSurvivorJoinsTheRecoveredGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		first := raftactor.Options{Address: freeAddress(t), Dir: t.TempDir()}
		second := raftactor.Options{
			Join: first.Address, Address: freeAddress(t), Dir: t.TempDir(), Learner: true,
		}
		founder, joined := foundList(t, first), openList(t, second)
		propose(t, founder, "a")
		expectList(t, joined, "a")
		must(t, errors.Join(joined.Close(t.Context()), founder.Close(t.Context())))
		expectOutput(t, exitOK, "is deleted", "recover", first.Dir, second.Dir, "-group", "list",
			"-yes", "-force")
		openList(t, first)
		expectList(t, openList(t, second), "a")
	})
}
