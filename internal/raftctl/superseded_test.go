package raftctl

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func awaitSuperseded(t *testing.T, v *list) {
	t.Helper()
	isIt := func(p *raft.Problem) bool { return p.Kind == raft.Problem_SUPERSEDED }
	for ctx := withDeadline(t); ; time.Sleep(10 * time.Millisecond) {
		status, err := v.Status(ctx)
		must(t, errors.Join(err, ctx.Err()))
		if slices.ContainsFunc(status.Problems, isIt) {
			break
		}
	}
	if err := v.Health(t.Context()); !errors.Is(err, raft.ErrNotReady) {
		t.Errorf("got %v, want ErrNotReady", err)
	}
}

func mustCtl(t *testing.T, args ...string) {
	t.Helper()
	if code, out, errs := ctl(args...); code != exitOK {
		t.Fatalf("%v: got %d, %s%s", args, code, out, errs)
	}
}

func TestASuccessorStopsTheOldGroupOnlyInThePlaceOfAMember(t *testing.T) {
	for name, found := range map[string]func(t *testing.T, from, to string){
		"recover": func(t *testing.T, from, to string) {
			must(t, os.CopyFS(to, os.DirFS(from)))
			mustCtl(t, "recover", to, "--group", "list", "--yes")
		},
		"restore": func(t *testing.T, from, to string) {
			mustCtl(t, "restore", backUp(t, from, "list"), to)
		},
	} {
		simulateAs(t, name, func(t *testing.T) {
			members, options := openGroup(t)
			propose(t, members[1], "a")
			expectList(t, members[1], "a")
			must(t, members[1].Snapshot(t.Context()))
			home := members[1].PID().Address
			must(t, members[1].Close(t.Context()))
			dir := t.TempDir()
			found(t, options(1).Dir, dir)
			at := func(address string) raftactor.Options {
				founders := map[string]string{
					"recover": strings.Replace(options(1).Founders, home, address, 1),
					"restore": "1=" + address,
				}
				return raftactor.Options{ID: 1, Dir: dir, Founders: founders[name]}
			}

			// Restored data would refuse an address from which it reaches the working group.
			drill := openList(t, map[string]raftactor.Options{
				"recover": at(freeAddress(t)), "restore": {Dir: dir},
			}[name])
			propose(t, drill, "drill")
			propose(t, members[2], "b")
			must(t, drill.Close(t.Context()))

			successor := openList(t, at(home))
			for id := uint64(2); id <= 3; id++ {
				awaitSuperseded(t, members[id])
			}
			for _, v := range []*list{successor, members[2], members[3]} {
				must(t, v.Close(t.Context()))
			}
			restarted := openList(t, options(2))
			awaitSuperseded(t, restarted)
			must(t, restarted.Close(t.Context()))

			mustCtl(t, "recover", options(2).Dir, "--group", "list", "--yes")
			expectList(t, openList(t, options(2)), "a", "b")
		})
	}
}

func TestChangesAllowASupersededMemberAmongTheAddresses(t *testing.T) {
	simulate(t, func(t *testing.T) {
		members, options := openGroup(t)
		propose(t, members[1], "a")
		home, stale := members[1].PID().Address, members[2].PID().Address
		must(t, members[1].Close(t.Context()))
		mustCtl(t, "recover", options(1).Dir, "--group", "list", "--yes", "--force")
		must(t, members[3].Close(t.Context()))
		propose(t, openList(t, options(1)), "b")
		awaitSuperseded(t, members[2])
		args := []string{"groups", "delete", "--group", "list", "--yes", "--insecure", "--at"}
		other, _ := openGroup(t)
		propose(t, other[1], "of another cluster")
		for _, flag := range []string{"--yes", "--force"} {
			at := stale + "," + other[1].PID().Address
			timed(t, exitFailed, "different groups", append(args, at, flag)...)
		}
		atBoth := func(code int, want string, command ...string) {
			t.Helper()
			timed(t, code, want, append(command, "--insecure", "--at", stale+","+home)...)
		}
		added := freeAddress(t)
		atBoth(exitOK, "member 1 has", "snapshot", "--group", "list")
		atBoth(exitOK, "", "members", "add", "4", added, "--group", "list")
		atBoth(exitFailed, "different groups", "process", "remove", added)
		timed(t, exitOK, "is deleted", append(args, stale+","+home, "--force")...)
		awaitSuperseded(t, members[2])
		timed(t, exitOK, "is deleted", append(args, stale, "--force")...)
	})
}

func TestARecoveredGroupWorksOnceTheOldOneHasStopped(t *testing.T) {
	simulate(t, func(t *testing.T) {
		members, options := openGroup(t)
		propose(t, members[1], "a")
		expectList(t, members[1], "a")
		status := []string{"status", "--insecure", "--at", members[1].PID().Address}
		must(t, members[1].Close(t.Context()))
		mustCtl(t, "recover", options(1).Dir, "--group", "list", "--yes", "--force")
		must(t, errors.Join(members[2].Close(t.Context()), members[3].Close(t.Context())))
		propose(t, openList(t, options(1)), "b")
		for _, old := range []*list{openList(t, options(2)), openList(t, options(3))} {
			awaitSuperseded(t, old)
		}
		timed(t, exitFailed, "different groups have met", status...)
		timed(t, exitOK, "The group works", append(status, "--wait", "--timeout=10s")...)
	})
}
