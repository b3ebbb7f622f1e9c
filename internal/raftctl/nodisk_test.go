package raftctl

import (
	"errors"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestARollingRestartStopsAtAMemberThatHasLostItsDir(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) {
			o.Dir, o.Insecure = t.TempDir(), true
		})
		h, dir := hosts[0], hosts[0].options.Dir
		flags := []string{"--insecure", "--at", h.options.Address, "--timeout", "30s"}
		restart := func(dir string, store raft.Store, code int, want string) {
			t.Helper()
			h.stop()
			h.options.Dir, h.options.Store = dir, store
			h.start(tenantNames()...)
			timed(t, code, want, append([]string{"status", "--all", "--wait"}, flags...)...)
		}
		restart("", nil, exitFailed, "DISK_MISSING: this member had a disk")
		drain := func(h *tenantHost, code int, want string) {
			t.Helper()
			at := []string{"--insecure", "--at", h.options.Address, "--timeout", "2s"}
			timed(t, code, want, append([]string{"process", "drain", "--wait"}, at...)...)
			timed(t, exitOK, "", append([]string{"process", "resume"}, at...)...)
		}
		drain(hosts[1], exitFailed, "a voter that reports DISK_MISSING")
		drain(h, exitOK, "leads no group") // its restart is the remedy
		v := h.values["g0000"]
		if err := v.Health(withDeadline(t)); !errors.Is(err, raft.ErrNotReady) {
			t.Errorf("got %v, want %v, which stops a rollout", err, raft.ErrNotReady)
		}
		must(t, v.TransferLeadership(withDeadline(t), 1))
		time.Sleep(time.Second)
		h.expectTotals(1, 8)
		timed(t, exitOK, "member 1: note: this member keeps its data in memory only",
			append([]string{"status", "--group", "g0000"}, flags...)...)
		restart("", raft.NewMemoryStore(), exitOK, "in memory only")
		restart(dir, nil, exitOK, "Each has a leader, and all members answer")
	})
}

func TestAMemberThatNeverHadADiskRestartsWithoutAProblem(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(k int, o *raftactor.Options) {
			if o.Insecure = true; k > 0 {
				o.Dir = t.TempDir()
			}
		})
		hosts[0].stop()
		hosts[0].start(tenantNames()...)
		timed(t, exitOK, "3 groups: note: this member keeps its data in memory only", "status",
			"--all", "--wait", "--insecure", "--at", hosts[0].options.Address, "--timeout", "30s")
	})
}

func TestOnlyTheSameMemberMissesTheDiskAtAnAddress(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, func(_ int, o *raftactor.Options) { o.Insecure = true })
		h := &tenantHost{t: t, options: raftactor.Options{
			Address: freeAddress(t), Join: hosts[0].options.Address, Insecure: true,
		}}
		defer h.stop()
		restart := func(dir string, want error) {
			t.Helper()
			h.stop()
			h.options.Dir = dir
			h.start("g0000")
			time.Sleep(10 * time.Second)
			if err := h.values["g0000"].Health(withDeadline(t)); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		restart(t.TempDir(), nil)
		restart("", raft.ErrNotReady)
		restart("", raft.ErrNotReady)
		must(t, h.values["g0000"].Leave(withDeadline(t)))
		restart("", nil)
	})
}
