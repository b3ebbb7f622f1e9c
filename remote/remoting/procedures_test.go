package remoting_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/raftctl"
)

// These tests follow docs/operating/remoting.md, and the advice of raftctl.

func TestAGroupReturnsAsRaftctlAdvises(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const advice = "without Config.Members"
	for name, rescue := range map[string]func(t *testing.T, first *site, backup string){
		"restore": func(t *testing.T, first *site, backup string) {
			first.dir = t.TempDir()
			ctl(t, advice, "restore", backup, first.dir)
		},
		"restore all": func(t *testing.T, first *site, backup string) {
			first.dir = t.TempDir()
			ctl(t, advice, "restore", "--all", filepath.Dir(backup), first.dir)
		},
		"recover": func(t *testing.T, first *site, _ string) {
			ctl(t, advice, "recover", first.dir, "--group=bank", "--yes")
		},
		"recover all": func(t *testing.T, first *site, _ string) {
			ctl(t, advice, "recover", first.dir, "--all", "--yes")
		},
		"salvage": func(t *testing.T, first *site, _ string) {
			former := first.dir
			first.dir = t.TempDir()
			ctl(t, advice, "recover", former, "--group=bank", "--yes", "--into", first.dir)
		},
		"salvage all": func(t *testing.T, first *site, _ string) {
			former := first.dir
			first.dir = t.TempDir()
			ctl(t, advice, "recover", former, "--all", "--yes", "--into", first.dir)
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s := newSites(t, 3)
			bootstrap(s...)
			backup := s[0].backUp()
			stopAll(s...)
			rescue(t, s[0], backup)
			s[0].start()
			for _, next := range s[1:] {
				next.id, next.dir = next.id+2, t.TempDir()
				s[0].grow(next)
			}
			s[0].stop()
			s[1].add(2)
			s[0].start()
			expectValues(s, 1, 2)
		})
	}
}

func TestARepairedMemberReturnsAsRaftctlAdvises(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSites(t, 3)
	bootstrap(s[0]) // with Members, it would bootstrap a second group
	s[0].grow(s[1])
	s[0].grow(s[2])
	s[0].stop()
	segments, err := filepath.Glob(filepath.Join(s[0].dir, "*.wal"))
	check(t, err)
	for _, segment := range segments {
		check(t, os.WriteFile(segment, []byte(strings.Repeat("junk", 4096)), 0o600))
	}
	ctl(t, "ReplaceMember", "wal", "repair", s[0].dir, "--yes")
	s[0].start()
	s[1].add(2)
	s[1].replace(s[0], s[0].address())
	s[2].stop()
	s[0].add(3)
	expectValues(s[:2], 1, 2, 3)
}

func TestRecoverAdmitsThatItCannotCheckTheGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSites(t, 3)
	bootstrap(s...)
	backup := s[0].backUp()
	s[0].stop()
	s[1].add(2)
	for _, flags := range [][]string{
		{"--group=bank"},
		{"--all"},
		{"--group=bank", "--force"},
		{"--group=bank", "--into", t.TempDir()},
		{"--all", "--into", t.TempDir()},
	} {
		ctl(t, "cannot check", append([]string{"recover", s[0].dir}, flags...)...)
	}
	ctl(t, "stop all its members", "restore", backup, t.TempDir())

	// The check that the plan advises succeeds exactly while the group has a quorum.
	for _, running := range s[1:] {
		_, err := running.client.Ready(patient(t), running.pid)
		check(t, err)
	}
	s[1].stop()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := s[2].client.Ready(ctx, s[2].pid); err == nil {
		t.Error("Ready has succeeded without a quorum")
	}
}

func TestTheDirectoriesMoveToOpenMachine(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, create := range map[string]func(t *testing.T, s []*site){
		"founders": func(_ *testing.T, s []*site) { bootstrap(s...) },
		"grown": func(_ *testing.T, s []*site) {
			bootstrap(s[0])
			s[0].grow(s[1])
			s[0].grow(s[2])
		},
		"restored": func(t *testing.T, s []*site) {
			bootstrap(s[0])
			backup := s[0].backUp()
			s[0].stop()
			s[0].dir = t.TempDir()
			ctl(t, "is restored", "restore", backup, s[0].dir)
			s[0].start()
			s[0].grow(s[1])
			s[0].grow(s[2])
		},
	} {
		t.Run(name, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			s := newSites(t, 3)
			create(t, s)
			expectValues(s, 1)
			stopAll(s...)
			var addresses []string
			for range s {
				addresses = append(addresses, proxytest.FreeAddress(t))
			}
			var members []*raftactor.Member
			for k, former := range s {
				member, err := raftactor.OpenMachine(raftctl.NewSystem(), "bank", raftactor.Options{
					Dir: former.dir, ID: uint64(former.id), Address: addresses[k],
					Join: strings.Join(addresses, ","), Insecure: true,
				}, newList)
				check(t, err)
				t.Cleanup(func() { _ = member.Close(context.Background()) })
				members = append(members, member)
			}
			for _, member := range members {
				expectList(t, member.Client(), 1)
			}
			ctl(t, "", "status", "--group=bank", "--wait", "--insecure",
				fmt.Sprint("--timeout=", patience), "--at", strings.Join(addresses, ","))
		})
	}
}

// The client's actor system has no transport, so only remoting reports its lost connections.
func TestAQuietClientFollowsItsGroupToNewHosts(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	sites := newSites(t, 7)
	old, added, outside := sites[:3], sites[3:6], sites[6]
	bootstrap(old...)
	client := raft.NewClient(outside.system, actor.NewPID(old[0].address(), old[0].pid.Id))
	defer client.Close()
	expectList(t, client, 1)
	for k, s := range old {
		time.Sleep(2 * time.Second) // the client connects to a new voter after a second
		s.grow(added[k])
		added[k].repeat("a removal", func(ctx context.Context) error {
			return added[k].client.RemoveMember(ctx, s.id)
		})
		s.stop()
		s.proxy.Close()
		waittest.Until(t, "the new voter at the client", func() bool {
			return slices.ContainsFunc(client.Members(), added[k].pid.Equal)
		})
	}
	expectList(t, client, 1)
}
