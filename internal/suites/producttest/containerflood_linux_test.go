// The race detector multiplies the memory of a process.
//go:build !race

package producttest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

// These variables have the ID and the founders in a process that runs in a container.
const containedIDVariable, foundersVariable = "PRODUCTTEST_ID", "PRODUCTTEST_FOUNDERS"

// A containedFlood sends more data than a container holds, faster than the apply function takes it.
// Each member has its own container, and floods the group.
type containedFlood struct {
	members, commandBytes int
	isInMemory, asks      bool
}

type countValue = raftactor.Value[int, string, int]

func TestAFloodFitsIntoASmallContainer(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	for name, f := range map[string]containedFlood{
		"submit":           {members: 1, commandBytes: largeBytes},
		"submit-largest":   {members: 1, commandBytes: 1<<20 - 100},
		"submit-in-memory": {members: 1, commandBytes: largeBytes, isInMemory: true},
		"submit-at-three":  {members: 3, commandBytes: largeBytes},
		"ask":              {members: 1, commandBytes: largeBytes, asks: true},
	} {
		t.Run(name, func(t *testing.T) {
			if dir := os.Getenv(containedDirVariable); dir != "" {
				f.send(t, f.open(t, dir))
				fmt.Println("sent")
				_, _ = io.Copy(io.Discard, os.Stdin) // the other members may still need this one
				return
			}
			var founders []string
			for id := range f.members {
				founders = append(founders, fmt.Sprintf("%d=%s", id+1, freeAddress(t)))
			}
			var outputs []*bufio.Reader
			for id := range f.members {
				outputs = append(outputs, startContained(t, id+1, strings.Join(founders, ",")))
			}
			for _, out := range outputs {
				if line, _ := out.ReadString('\n'); line != "sent\n" {
					t.Errorf("got the output %q, want the end of the flood", line)
				}
			}
		})
	}
}

// startContained runs the test again in a container. At the end of the test, it closes the input of
// that process, and waits for it.
func startContained(t *testing.T, id int, founders string) (output *bufio.Reader) {
	child := exec.Command("sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, newContainer(t),
		os.Args[0], "-test.timeout=5m", "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	child.Env = append(os.Environ(), "GOMEMLIMIT=off", "GOGC=100", foundersVariable+"="+founders,
		containedDirVariable+"="+t.TempDir(), fmt.Sprint(containedIDVariable, "=", id))
	child.Stderr = os.Stderr
	in, err := child.StdinPipe()
	must(t, err)
	out, err := child.StdoutPipe()
	must(t, err)
	must(t, child.Start())
	output = bufio.NewReader(out)
	t.Cleanup(func() {
		in.Close()
		rest, _ := io.ReadAll(output)
		if err := child.Wait(); err != nil {
			t.Errorf("member %d: %v: %s", id, err, rest)
		}
	})
	return output
}

func (f containedFlood) count() int { return 3 * containerBytes / 2 / f.commandBytes }

func (f containedFlood) open(t *testing.T, dir string) *countValue {
	id, err := strconv.ParseUint(os.Getenv(containedIDVariable), 10, 64)
	must(t, err)
	o := raftactor.Options{Dir: dir, ID: id, Founders: os.Getenv(foundersVariable), Insecure: true}
	if f.isInMemory {
		o = raftactor.Options{}
	}
	v, err := raftactor.Open(newSystem(t), "count", o, func(count *int, text string) (int, error) {
		time.Sleep(time.Duration(len(text)) * 20 * time.Nanosecond)
		*count++
		return *count, nil
	})
	must(t, err)
	t.Cleanup(func() { v.Close(context.Background()) })
	return v
}

// send floods the group, and waits for the outcomes. Only Ask may be refused.
func (f containedFlood) send(t *testing.T, v *countValue) {
	command := strings.Repeat("x", f.commandBytes)
	if !f.asks {
		proposals := make([]*raftactor.Proposal[int], f.count())
		for k := range proposals {
			proposals[k] = v.Submit(context.Background(), command)
		}
		for _, p := range proposals {
			_, err := p.Result()
			must(t, err)
		}
		return
	}
	outcomes := make(chan error, f.count())
	newProbe(newSystem(t)).do(func(ctx actor.Context) {
		for range f.count() {
			v.Ask(ctx, command, func(_ int, err error) { outcomes <- err })
		}
	})
	for range f.count() {
		if err := <-outcomes; !errors.Is(err, raft.ErrNotApplied) {
			must(t, err)
		}
	}
}
