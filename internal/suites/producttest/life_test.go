package producttest

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/remote/certs"
)

func TestAReadyMemberHasItsDataAndItsVote(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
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
	})
}

func TestLearnersTakeFreeVotes(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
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
	})
}

func TestADemotedMemberStaysALearner(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		f.start(0, 1, 2)
		system := newSystem(t)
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
	})
}

func TestARestoredGroupStartsWithUnchangedOptions(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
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
		_, err := raftactor.Open(newSystem(t), "sum", f.options[1], addUp)
		if !errors.Is(err, raft.ErrFounding) {
			t.Errorf("with a second restored directory: got %v, want ErrFounding", err)
		}
		f.expectTotal(0, 42)
	})
}

func TestEmptyFoundersDoNotReplaceTheGroupOfOthers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		for k := range f.options {
			f.options[k].Join = f.options[0].Address
		}
		f.start(0, 1, 2, 3)
		addAll(t, f.values[3], 42)
		dir := restore(t, f.values[3], 4)
		f.wipe(0, 1, 2)
		f.open(0, 1, 2)
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		if _, err := f.values[0].Propose(ctx, 1); err == nil {
			t.Fatal("the founders have founded a second group")
		}
		f.wipe(0, 1, 2, 3)
		f.options[3].Dir = dir
		f.start(3)
		f.start(0, 1, 2)
		f.expectTotal(0, 42)
	})
}

func TestAJoinerWithAWrongDirectoryHarmsNoGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		f.start(3, 0, 1, 2) // the joiner first
		addAll(t, f.values[0], 42)
		f.must(f.values[0].TransferLeadership(t.Context(), 1))
		f.values[3].Close(t.Context())
		restored, swapped := f.options[3], f.options[3]
		restored.Dir, swapped.ID = restore(t, f.values[0], 4), 5
		for want, o := range map[string]raftactor.Options{"restored": restored, "member 4,": swapped} {
			_, err := raftactor.Open(newSystem(t), "sum", o, addUp)
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q in it", err, want)
			}
		}
		f.must(f.values[0].Remove(t.Context(), 4))
		f.open(3)
		f.await(3, "learns of its removal", reports(raft.Problem_REMOVED))
		f.expectTotal(0, 42)
	})
}

func TestARestoredGroupThatHasServedSupersedesTheOldOne(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		f.start(0, 1, 2)
		f.options[0].Dir = restore(t, f.values[0], 1)
		for _, v := range f.values {
			v.Close(t.Context())
		}
		f.start(0)
		addAll(t, f.values[0], 42)
		f.values[0].Close(t.Context())
		f.start(1, 2)
		f.start(0)
		f.await(1, "stops", reports(raft.Problem_SUPERSEDED))
		f.wipe(1, 2)
		f.start(1, 2)
		f.expectTotal(1, 42)
		if s := f.status(0); reports(raft.Problem_GROUP_CONFLICT)(s) {
			t.Errorf("the conflict outlives its cause: %v", s.Problems)
		}
	})
}

func TestAdministrativeCallsCanBeRepeated(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		f.start(0, 1, 2, 3)
		v, ctx, unused := f.values[0], t.Context(), freeAddress(t)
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
	})
}

func TestAWrongDirectoryFoundsNoEmptyGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		root, address := t.TempDir(), freeAddress(t)
		authority, err := certs.OpenAuthority(root)
		if err != nil {
			t.Fatal(err)
		}
		options := func(id uint64, dir, cluster string) raftactor.Options {
			err := authority.WriteFiles(root, cluster, "raft://"+cluster+"/db", "127.0.0.1")
			if err != nil {
				t.Fatal(err)
			}
			return raftactor.Options{
				ID: id, Dir: dir, Founders: fmt.Sprint(id, "=", address), TLS: root + "/" + cluster,
			}
		}
		for _, dir := range []string{root + "/data", root + "/odd "} {
			v := closing(t)(raftactor.Open(newSystem(t), "sum", options(1, dir, "prod"), addUp))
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
			_, err := raftactor.Open(newSystem(t), "sum", o, addUp)
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q in it", err, want)
			}
		}
	})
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
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		f.start(0, 1, 2)
		addAll(t, f.values[0], 1)
		dir := restore(t, f.values[0], 1)
		addAll(t, f.values[0], 1000, 1000, 1000)
		o := raftactor.Options{Insecure: true}
		far := closing(t)(raftactor.Connect(newSystem(t), "sum", f.options[0].Join, o, addUp))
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
	})
}
