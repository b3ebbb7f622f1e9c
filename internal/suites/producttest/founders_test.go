package producttest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/persist"
)

// Three systems found a group. It continues when one is gone.
func TestFounders(t *testing.T) {
	simulate(t, func(t *testing.T) {
		addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
		founders := fmt.Sprintf("1=%s, 2=%s, 3=%s", addresses[0], addresses[1], addresses[2])
		var values []*bankValue
		for id := uint64(1); id <= 3; id++ {
			v := open(t, newSystem(t),
				raftactor.Options{ID: id, Founders: founders, Insecure: true, InMemory: true})
			values = append(values, v)
			defer v.Close(context.Background())
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, v := range values {
			if _, err := v.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
				t.Fatal(err)
			}
		}
		for _, v := range values {
			s, err := v.LeaderStatus(ctx)
			if err != nil || s.Role != raft.Status_LEADER || len(s.Members) != 3 {
				t.Errorf("got %v, %v, want the leader's status", s, err)
			}
			for id := uint64(1); id <= 3; id++ {
				if s, err := v.MemberStatus(ctx, id); err != nil || s.Id != id || s.Group != v.Name() {
					t.Errorf("got %v, %v, want the status of member %d", s, err, id)
				}
			}
		}
		if err := values[0].Close(ctx); err != nil {
			t.Error(err)
		}
		if _, err := values[1].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Error(err)
		}
		expectBalance(t, values[2], "bob", 40)
		if err := values[2].Health(ctx); errors.Is(err, raft.ErrNotReady) {
			t.Error(err)
		}
		if err := values[1].Close(ctx); err != nil {
			t.Error(err)
		}
		// A command without a majority is not applied, and the error says so. The first one may
		// have reached the member that has just stopped.
		for err := error(nil); !errors.Is(err, raft.ErrNotApplied); {
			short, cancel := context.WithTimeout(ctx, time.Second)
			if _, err = values[2].Propose(short, transfer{"ann", "bob", 10}); err == nil || ctx.Err() != nil {
				t.Fatalf("got %v, want %v", err, raft.ErrNotApplied)
			}
			cancel()
		}
		if err := values[2].Health(ctx); !errors.Is(err, raft.ErrNotReady) || errors.Is(err, raft.ErrNotLive) {
			t.Errorf("got %v, want %v", err, raft.ErrNotReady)
		}
	})
}

// A member that has lost its directory, or has none, returns to its group by itself.
func TestLostDirectory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		var members []*bankValue
		for id := uint64(1); id <= 3; id++ {
			v := open(t, newSystem(t),
				raftactor.Options{ID: id, Founders: founders, Insecure: true, InMemory: true})
			defer func() { v.Close(context.Background()) }()
			members = append(members, v)
		}
		propose := func(v *bankValue) {
			t.Helper()
			if _, err := v.Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
				t.Fatal(err)
			}
		}
		propose(members[0])
		for _, o := range []raftactor.Options{
			{ID: 3, Founders: founders, Insecure: true},
			{Join: addresses[0], Address: addresses[2], Insecure: true},
		} {
			if err := members[2].Close(ctx); err != nil {
				t.Error(err)
			}
			members[2] = startMember(t, o)
			for isVoter := false; !isVoter; time.Sleep(time.Millisecond) {
				own, err := members[2].Status(ctx)
				if err != nil {
					t.Fatal(err)
				}
				leader, err := members[0].LeaderStatus(ctx)
				if ctx.Err() != nil {
					t.Fatal("the member does not vote again")
				}
				isVoter = err == nil && len(leader.Members) == 3 && leader.Members[2].Voter &&
					leader.Members[2].Incarnation == own.Incarnation
			}
		}
		if err := members[0].Close(ctx); err != nil { // now the member is needed for a majority
			t.Error(err)
		}
		propose(members[1])
		expectBalance(t, members[2], "bob", 20)
	})
}

// All machines get new addresses at once. The members continue with their directories.
func TestAllMembersMove(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		for move := range 2 {
			addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
			founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
			var members []*bankValue
			for i, dir := range dirs {
				members = append(members, open(t, newSystem(t), raftactor.Options{
					ID: uint64(i + 1), Founders: founders, Dir: dir, Insecure: true,
				}))
				defer members[i].Close(context.Background())
			}
			if got, err := members[1].Propose(ctx, transfer{"ann", "bob", 10}); got != 90-10*move || err != nil {
				t.Fatalf("got %d, %v, want %d", got, err, 90-10*move)
			}
			for isRecorded := false; !isRecorded; time.Sleep(time.Millisecond) {
				s, err := members[0].LeaderStatus(ctx)
				isRecorded = err == nil && !slices.ContainsFunc(s.Members, func(m *raft.MemberInfo) bool {
					return m.Address != addresses[m.Id-1]
				})
				if ctx.Err() != nil {
					t.Fatal("the group has not recorded the new addresses")
				}
			}
			for _, m := range members {
				if err := m.Close(ctx); err != nil {
					t.Error(err)
				}
			}
		}
	})
}

// A process with the ID of a running member takes no member's place, and the group continues.
func TestCopiedID(t *testing.T) {
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		var members []*bankValue
		for id := uint64(1); id <= 3; id++ {
			v := open(t, newSystem(t),
				raftactor.Options{ID: id, Founders: founders, Insecure: true, InMemory: true})
			defer v.Close(context.Background())
			members = append(members, v)
		}
		if _, err := members[0].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
		if err := members[2].Close(ctx); err != nil {
			t.Error(err)
		}
		for id := uint64(1); id <= 2; id++ { // one of them leads
			impostor := open(t, newSystem(t), raftactor.Options{
				ID: id, Founders: founders, Listen: addresses[2], Insecure: true, InMemory: true,
			})
			for range 20 {
				if _, err := members[id%2].Propose(ctx, transfer{"ann", "bob", 1}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(50 * time.Millisecond) // the impostor tries to take the place
			}
			if err := impostor.Close(ctx); err != nil {
				t.Error(err)
			}
		}
		expectBalance(t, members[0], "bob", 50)
	})
}

func markRepaired(t *testing.T, dir string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(dir, persist.RepairedFile), nil, 0o600))
}

// Members whose stores were repaired found no empty group, but return to one that has the data.
func TestRepairedStores(t *testing.T) {
	simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		addresses := []string{freeAddress(t), freeAddress(t), freeAddress(t)}
		founders := fmt.Sprintf("1=%s,2=%s,3=%s", addresses[0], addresses[1], addresses[2])
		start := func(id int, dir string) *bankValue {
			return open(t, newSystem(t), raftactor.Options{ID: uint64(id), Founders: founders, Dir: dir, Insecure: true})
		}
		repaired := func() string {
			dir := t.TempDir()
			markRepaired(t, dir)
			return dir
		}
		dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
		members := []*bankValue{start(1, dirs[0]), start(2, dirs[1]), start(3, dirs[2])}
		if _, err := members[0].Propose(ctx, transfer{"ann", "bob", 10}); err != nil {
			t.Fatal(err)
		}
		for _, m := range members {
			if err := m.Close(ctx); err != nil {
				t.Error(err)
			}
		}
		members = []*bankValue{start(1, repaired()), start(2, repaired()), start(3, repaired())}
		early, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		if _, err := members[0].Propose(early, transfer{"ann", "bob", 10}); err == nil {
			t.Error("members without data have founded a group")
		}
		for _, m := range members {
			if err := m.Close(ctx); err != nil {
				t.Error(err)
			}
		}
		for i, dir := range []string{dirs[0], dirs[1], repaired()} {
			members[i] = start(i+1, dir)
			defer members[i].Close(context.Background())
		}
		expectBalance(t, members[2], "bob", 10)
	})
}

func TestProposeNamesTheFoundersThatANewGroupWaitsFor(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		f.options[0].Join, f.options[1].Join = "", ""
		f.open(0, 1)
		want := fmt.Sprintf("waiting for the founders 3 (%s): start them, and open the group there",
			f.options[2].Address)
		for start := time.Now(); ; { // on a busy machine, the second founder may be late, too
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			_, err := f.values[0].Propose(ctx, 1)
			if cancel(); errors.Is(err, raft.ErrNotApplied) && strings.Contains(err.Error(), want) {
				return
			}
			if time.Since(start) > hangTimeout {
				t.Fatalf("got %v, want ErrNotApplied with %q", err, want)
			}
		}
	})
}

func TestFoundersWithJoinDoNotWarnOfEachOther(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		var logs warningLog
		var v *sumValue
		p := w.Processes(3)
		opened := make(chan *sumValue)
		for _, one := range p {
			one.Options.Join, one.Options.Logger = p[0].Address+","+p[1].Address, logs.logger()
			go func() { opened <- openSumIn(t, one, addUp) }()
		}
		for range p {
			v = <-opened
		}
		add(t, v, 1)
		if logs.has("waiting for founders") {
			t.Errorf("got the log %s", logs.String())
		}
	})
}
