// The race detector multiplies the memory of a process.
//go:build !race

package producttest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

const (
	containerBytes = 128 << 20
	// containedDirVariable has the directory of the store in the process that runs in a container.
	containedDirVariable = "PRODUCTTEST_CONTAINED_DIR"
	// largeBytes is the size of the commands or the results that pass through that process.
	largeBytes = 100 << 10
)

// newContainer creates a control group below this process's own, with the limit containerBytes.
func newContainer(t *testing.T) (dir string) {
	groups, err := os.ReadFile("/proc/self/cgroup")
	must(t, err)
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // number, controllers, path
		file := map[string]string{"": "memory.max", "memory": "memory.limit_in_bytes"}[fields[1]]
		parent := filepath.Join("/sys/fs/cgroup", fields[1], fields[2])
		if _, err := os.Stat(filepath.Join(parent, file)); file == "" || err != nil {
			continue
		}
		dir, err := os.MkdirTemp(parent, "producttest")
		if err != nil {
			continue
		}
		t.Cleanup(func() { must(t, os.Remove(dir)) })
		if os.WriteFile(filepath.Join(dir, file), fmt.Append(nil, containerBytes), 0) == nil {
			return dir
		}
	}
	t.Skip("this process cannot create a control group with a memory limit")
	return ""
}

// A containedUse passes more data than a container holds through a state of one number.
type containedUse struct{ isInMemory, hasSubscriber, endsSubscriber, hasJobs bool }

func TestTheDefaultsFitIntoASmallContainer(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	for name, use := range map[string]containedUse{
		"store":              {},
		"memory":             {isInMemory: true},
		"hanging-subscriber": {hasSubscriber: true},
		"ended-subscriber":   {hasSubscriber: true, endsSubscriber: true},
		"short-jobs":         {hasJobs: true},
	} {
		t.Run(name, func(t *testing.T) {
			if dir := os.Getenv(containedDirVariable); dir != "" {
				use.run(t, dir)
				return
			}
			child := exec.Command("sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`,
				newContainer(t), os.Args[0], "-test.run=^"+t.Name()+"$")
			child.Env = append(os.Environ(), "GOMEMLIMIT=off", "GOGC=100",
				containedDirVariable+"="+t.TempDir())
			if out, err := child.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}

func (u containedUse) run(t *testing.T, dir string) {
	if u.isInMemory {
		dir = ""
	}
	system, large := actor.NewActorSystem(), strings.Repeat("x", largeBytes)
	v, err := raftactor.Open(system, "count", raftactor.Options{Dir: dir},
		func(count *int, text string) (string, error) {
			*count++
			return large[len(text):], nil
		})
	must(t, err)
	defer v.Close(context.Background())
	if u.hasSubscriber {
		u.subscribe(t, system, v)
	}
	for range 3 * containerBytes / 2 / largeBytes {
		if u.hasJobs {
			job := raft.NewClient(system, v.PID())
			_, err = job.Propose(patient(t), []byte(`""`))
			job.Close()
		} else {
			_, err = v.Propose(patient(t), large)
		}
		must(t, err)
	}
}

// subscribe starts a subscriber that ends or hangs at its first command.
func (u containedUse) subscribe(
	t *testing.T, system *actor.ActorSystem, v *raftactor.Value[int, string, string],
) {
	subscribed := make(chan struct{})
	system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			v.Subscribe(ctx)
			close(subscribed)
		case *raftactor.Applied[string, string]:
			if u.endsSubscriber {
				ctx.Stop(ctx.Self())
			} else {
				<-t.Context().Done()
			}
		}
	}))
	<-subscribed
}
