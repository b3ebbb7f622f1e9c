package producttest

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/raftpb"
)

func TestLateDeletionsLeaveANewGroupOfTheNameAlone(t *testing.T) {
	for name, isFounded := range map[string]bool{"founded": true, "just opened": false} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				system, o := newSystem(t), raftactor.Options{Dir: t.TempDir()}
				old, err := raftactor.OpenLocal(system, "a", 3, o, addUp)
				must(t, err)
				if isFounded {
					_, err = old[0].Propose(patient(t), 1)
					must(t, err)
				}
				var deletions sync.WaitGroup
				for _, v := range old {
					deletions.Go(func() {
						if err := v.Delete(patient(t)); err != nil {
							t.Error(err)
						}
					})
				}
				for _, v := range old {
					<-v.Done()
				}
				values, err := raftactor.OpenLocal(system, "a", 3, o, addUp)
				must(t, err)
				for _, v := range values {
					closing(t)(v, nil)
				}
				deletions.Wait()
				_, err = values[0].Propose(patient(t), 1)
				must(t, err)
				if status, err := values[0].LeaderStatus(patient(t)); len(status.GetMembers()) != 3 {
					t.Fatalf("got %v, %v, want 3 members", status, err)
				}
			})
		})
	}
}

func TestAMemberThatIsStillJoiningDeletesItsGroup(t *testing.T) {
	simulate(t, func(t *testing.T) {
		first := newSites(t, 1, "a", "b")[0]
		second := &site{t, newSystem(t), raftactor.Options{
			Address: freeAddress(t), Join: first.options.Address, Insecure: true, InMemory: true,
		}, map[string]*sumValue{}}
		second.open("a")
		must(t, second.values["a"].Delete(patient(t)))
		first.awaitDeleted("a")
		first.expectStored("b")
	})
}

// Members may join between the last removal and the deletion of the last member.
func TestTheLastMemberIsOnlyDeletedWhileItIsAlone(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		all, err := raftactor.OpenLocal(system, "sum", 2, raftactor.Options{}, addUp)
		must(t, err)
		for _, v := range all {
			defer v.Close(t.Context())
		}
		propose(t, all[0], 1)
		status, err := all[0].Status(t.Context())
		must(t, err)
		agent := system.NewLocalPID(registry.AgentName)
		reply, err := system.Root.RequestFuture(agent, &raftpb.DeleteMember{
			Group: "sum", Incarnation: status.Incarnation, OnlyIfAlone: true,
		}, time.Minute).
			Result()
		must(t, err)
		if rejected, _ := reply.(*raft.Rejected); rejected.GetCode() != raft.Code_CHANGE_IN_PROGRESS {
			t.Fatalf("got %v, want CHANGE_IN_PROGRESS", reply)
		}
		propose(t, all[0], 1)
	})
}

func TestTheFilesOfAProgramInDirAreNeitherReadNorChanged(t *testing.T) {
	for name, files := range map[string][]string{
		"a file":                {"deleted", "a.member"},
		"a directory":           {"deleted/report", "a.member/report"},
		"the name of the group": {"deleted/a", "deleted/.a"},
		"a subdirectory":        {"deleted/a/report"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				dir, own := t.TempDir(), fstest.MapFS{}
				for _, file := range files {
					own[file] = &fstest.MapFile{Data: []byte("ann\n")}
				}
				must(t, os.CopyFS(dir, own))
				s := &site{t, newSystem(t), raftactor.Options{Dir: dir}, map[string]*sumValue{}}
				s.open("a")
				s.expectTotal("a", 1, 1)
				must(t, s.values["a"].Delete(patient(t)))
				s.expectStored()
				if got := resources.Tombstones(s.system, "a"); len(got) != 1 {
					t.Errorf("got the tombstones %v, want one", got)
				}
				s.open("a")
				s.expectTotal("a", 0, 0)
				for _, file := range files {
					if got, err := os.ReadFile(filepath.Join(dir, file)); string(got) != "ann\n" {
						t.Errorf("%s: got %q, %v, want it unchanged", file, got, err)
					}
				}
			})
		})
	}
}
