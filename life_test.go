package raftactor_test

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/rescue"
	"example.com/raftactor/persist"
	"example.com/raftactor/remote/certs"
	"example.com/raftactor/remote/proxytest"
)

// A fleet is a number of processes with one template of options. The first three are founders.
type fleet struct {
	*testing.T
	options []raftactor.Options
	values  []*sumValue
}

func newFleet(t *testing.T, size int) *fleet {
	t.Parallel()
	f := &fleet{T: t, values: make([]*sumValue, size)}
	var a []string
	for range size {
		a = append(a, proxytest.FreeAddress(t))
	}
	for k := range size {
		f.options = append(f.options, raftactor.Options{
			ID: uint64(k + 1), Address: a[k], Dir: t.TempDir(), Insecure: true,
			Founders: fmt.Sprintf("1=%s, 2 = %s,\r\n3=%s,", a[0], a[1], a[2]),
			Join:     strings.Join(a, ", ") + ",",
		})
	}
	return f
}

func (f *fleet) start(members ...int) {
	f.Helper()
	for _, k := range members {
		f.values[k] = closing(f.T)(raftactor.Open(newSystem(), "sum", f.options[k], addUp))
	}
	for _, k := range members {
		f.await(k, "is ready", func(*raft.Status) bool {
			return !errors.Is(f.values[k].Health(f.Context()), raft.ErrNotReady)
		})
	}
}

// wipe stops members, and gives them empty directories.
func (f *fleet) wipe(members ...int) {
	for _, k := range members {
		f.values[k].Close(f.Context())
		f.options[k].Dir = f.TempDir()
	}
}

func (f *fleet) status(k int) *raft.Status {
	f.Helper()
	s, err := f.values[k].Status(f.Context())
	f.must(err)
	return s
}

func (f *fleet) await(k int, what string, holds func(*raft.Status) bool) {
	f.Helper()
	for start := time.Now(); !holds(f.status(k)); time.Sleep(time.Millisecond) {
		if time.Since(start) > hangTimeout {
			f.Fatalf("member %d never %s: %v", k+1, what, f.status(k))
		}
	}
}

func (f *fleet) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) expectTotal(k, want int) {
	f.Helper()
	if got, err := f.values[k].Propose(f.Context(), 0); got != want {
		f.Fatalf("member %d has %d, %v, want %d", k+1, got, err, want)
	}
}

// restore returns a new directory with a backup of a value, for the member with this ID.
func restore(t *testing.T, v *sumValue, id raft.ID) string {
	t.Helper()
	var data bytes.Buffer
	file, dir := filepath.Join(t.TempDir(), "backup"), t.TempDir()
	err := errors.Join(v.Backup(t.Context(), &data), os.WriteFile(file, data.Bytes(), 0o600))
	backup, openErr := persist.OpenBackup(file)
	if err = errors.Join(err, openErr); err == nil {
		err = errors.Join(rescue.Restore(dir, id, backup), backup.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func isVoter(s *raft.Status) bool {
	return slices.ContainsFunc(s.Members, func(m *raft.MemberInfo) bool {
		return m.Id == s.Id && m.Voter && m.Incarnation == s.Incarnation
	})
}

func TestAReadyMemberHasItsDataAndItsVote(t *testing.T) {
	f := newFleet(t, 3)
	f.start(0, 1, 2)
	addAll(t, f.values[0], slices.Repeat([]int{1}, 200)...)
	for round := range 6 {
		k := round % 3
		if round >= 3 {
			f.options[k].Join = ""
		}
		f.wipe(k)
		f.start(k)
		if s := f.status(k); !isVoter(s) || s.AppliedIndex < 200 {
			t.Fatalf("a member is ready with %v", s)
		}
	}
	f.expectTotal(0, 200)
}

func TestLearnersTakeFreeVotes(t *testing.T) {
	f := newFleet(t, 6)
	f.start(5, 4, 3, 2, 1, 0) // in any order
	addAll(t, f.values[5], 42)
	for k := range 3 {
		f.must(f.values[k].Leave(t.Context()))
		f.must(f.values[k].Leave(t.Context()))
	}
	for k := 3; k < 6; k++ {
		f.await(k, "votes", isVoter)
	}
	f.wipe(0, 1, 2)
	f.start(0, 1, 2) // the founders find the group, and found no other
	f.expectTotal(0, 42)
}

func TestADemotedMemberStaysALearner(t *testing.T) {
	f := newFleet(t, 3)
	f.start(0, 1, 2)
	system := newSystem()
	o := raftactor.Options{Insecure: true}
	far := closing(t)(raftactor.Connect(system, "sum", f.options[0].Address, o, addUp))
	client := raft.NewClient(system, far.PID())
	defer client.Close()
	f.must(client.Demote(t.Context(), 3))
	addAll(t, f.values[2], slices.Repeat([]int{1}, 100)...)
	f.must(f.values[2].Read(t.Context(), func(*int) {}))
	if s := f.status(2); isVoter(s) || strings.Contains(s.String(), "AWAITING_VOTE") {
		t.Errorf("got %v, want a learner that is content", s)
	}
}

func TestARestoredGroupStartsWithUnchangedOptions(t *testing.T) {
	f := newFleet(t, 3)
	f.start(0, 1, 2)
	addAll(t, f.values[0], 42)
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}} {
		dir := restore(t, f.values[0], 1)
		f.wipe(0, 1, 2)
		f.options[0].Dir = dir
		f.start(order...)
		f.expectTotal(2, 42)
		f.values[1].Close(t.Context())
		f.start(1)
		for k := range f.options {
			f.options[k].Join = ""
		}
	}
	f.must(f.values[0].TransferLeadership(t.Context(), 1))
	f.wipe(1)
	f.options[1].Dir = restore(t, f.values[0], 2)
	_, err := raftactor.Open(newSystem(), "sum", f.options[1], addUp)
	if !errors.Is(err, raft.ErrFounding) {
		t.Errorf("with a second restored directory: got %v, want ErrFounding", err)
	}
	f.expectTotal(0, 42)
}

func TestAdministrativeCallsCanBeRepeated(t *testing.T) {
	f := newFleet(t, 4)
	f.start(0, 1, 2, 3)
	v, ctx, unused := f.values[0], t.Context(), proxytest.FreeAddress(t)
	for _, call := range []func() error{
		func() error { return v.AddLearner(ctx, 9, unused) },
		func() error { return v.Remove(ctx, 9) },
		func() error { return v.AddVoter(ctx, 4, f.options[3].Address) },
		func() error { return v.TransferLeadership(ctx, 1) },
		func() error { return v.StepDown(ctx) },
		func() error { return v.Snapshot(ctx) },
		func() error { return v.Remove(ctx, 1) },
		func() error { return v.Leave(ctx) },
	} {
		f.must(errors.Join(call(), call()))
	}
}

func TestAWrongDirectoryFoundsNoEmptyGroup(t *testing.T) {
	root, address := t.TempDir(), proxytest.FreeAddress(t)
	authority, err := certs.OpenAuthority(root)
	if err != nil {
		t.Fatal(err)
	}
	options := func(id uint64, dir, cluster string) raftactor.Options {
		err := authority.WriteFiles(root, cluster, "raft://"+cluster+"/db", "127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		return raftactor.Options{ID: id, Dir: dir, Address: address, TLS: root + "/" + cluster}
	}
	for _, dir := range []string{root + "/data", root + "/odd "} {
		v := closing(t)(raftactor.Open(newSystem(), "sum", options(1, dir, "prod"), addUp))
		addAll(t, v, 1)
		v.Close(t.Context())
	}
	for want, o := range map[string]raftactor.Options{
		"data of member 1":  options(2, root+"/data", "prod"),
		`belongs to "prod"`: options(1, root+"/data", "test"),
		`data " is empty`:   options(1, root+"/data ", "prod"),
		`data\r" is empty`:  options(1, root+"/data\r", "prod"),
		`data'" is empty`:   options(1, "'"+root+"/data'", "prod"),
		`odd " has data`:    options(1, root+"/odd", "prod"),
	} {
		_, err := raftactor.Open(newSystem(), "sum", o, addUp)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}

func TestTheEnvironmentAsPeopleHaveIt(t *testing.T) {
	for name, value := range map[string]string{
		"DIR": `"/no/data" `, "ID": "2\r", "INSECURE": "'true'", "KV_PORT": "tcp://kv:80",
		"KV_PORT_80_TCP_ADDR": "kv", "KV_SERVICE_PORT_HTTP": "80", "DIR_PORT": "tcp://dir:80",
	} {
		t.Setenv("RAFTACTOR_"+name, value)
	}
	o, err := raftactor.OptionsFromEnv()
	if err != nil || o.Dir != "/no/data" || o.ID != 2 || !o.Insecure {
		t.Errorf("got %+v, %v", o, err)
	}
}

func TestAWatchDoesNotContinueByIndexInARestoredGroup(t *testing.T) {
	f := newFleet(t, 3)
	f.start(0, 1, 2)
	addAll(t, f.values[0], 1)
	dir := restore(t, f.values[0], 1)
	addAll(t, f.values[0], 1000, 1000, 1000)
	o := raftactor.Options{Insecure: true}
	far := closing(t)(raftactor.Connect(newSystem(), "sum", f.options[0].Join, o, addUp))
	next, stop := iter.Pull2(far.Watch(t.Context()))
	defer stop()
	next()
	addAll(t, far, 1000)
	next()
	f.wipe(0, 1, 2)
	f.options[0].Dir = dir
	f.start(0)
	addAll(t, f.values[0], slices.Repeat([]int{1}, 30)...)
	if change, err, _ := next(); err != nil || change.Command != nil || *change.State != 31 {
		t.Errorf("got %+v, %v, want the restored state", change, err)
	}
}
