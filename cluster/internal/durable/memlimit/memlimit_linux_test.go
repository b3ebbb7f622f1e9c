package memlimit

import (
	"math"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"testing"
)

const unlimited = math.MaxInt64

func TestOnlyTheSystemAndTheOptionGiveAHardLimit(t *testing.T) {
	for name, c := range map[string]struct {
		system, runtime, option int64
		want                    Limits
	}{
		"none":               {unlimited, unlimited, 0, Limits{}},
		"soft":               {unlimited, 500, 0, Limits{Soft: 500}},
		"option":             {unlimited, 500, 600, Limits{Hard: 600, Soft: 500}},
		"system":             {1000, unlimited, 0, Limits{Hard: 800}},
		"low soft":           {1000, 100, 0, Limits{Hard: 800, Soft: 100}},
		"high soft":          {1000, 900, 0, Limits{Hard: 900, Soft: 900}},
		"both beyond system": {1000, 2000, 3000, Limits{Hard: 1000, Soft: 2000}},
	} {
		if got := limitsOf(c.system, c.runtime, c.option); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// The child sees the files of a unit with MemoryHigh=, in a mount namespace of its own.
func TestMemoryHighIsALimitOfTheSystem(t *testing.T) {
	const childVariable = "DURABLE_TEST_CHILD"
	if os.Getenv(childVariable) != "" {
		if got, want := Apply(0), (Limits{Hard: 800_000_000, Soft: 800_000_000}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		return
	}
	const prepare = `dir=$(findmnt -fnt cgroup2 -o TARGET) && mount -t tmpfs none "$dir" &&
		echo 1000000000 >"$dir/memory.high" && echo max >"$dir/memory.max" &&
		echo prepared && exec "$@"`
	child := exec.Command("unshare", "--mount", "--map-root-user", "sh", "-c", prepare, "sh",
		os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), childVariable+"=1", "GOMEMLIMIT=")
	out, err := child.CombinedOutput()
	if !strings.Contains(string(out), "prepared") {
		t.Skipf("the test needs version 2 of control groups, and namespaces: %v\n%s", err, out)
	}
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// The runtime reads GOMEMLIMIT at its start, so each case runs in a child process.
func TestTheRuntimeKeepsTheLimitOfTheProgram(t *testing.T) {
	const childVariable = "DURABLE_TEST_CHILD"
	wants := map[string]int64{"": 8_000_000_000, "off": 0, "1GiB": 1 << 30}
	if os.Getenv(childVariable) == "" {
		for setting := range wants {
			child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
			child.Env = append(os.Environ(), childVariable+"=1", "GOMEMLIMIT="+setting)
			if out, err := child.CombinedOutput(); err != nil {
				t.Errorf("GOMEMLIMIT=%s: %v\n%s", setting, err, out)
			}
		}
		return
	}
	systemMemoryLimit = func() int64 { return 10_000_000_000 }
	if got, want := Apply(0).Soft, wants[os.Getenv("GOMEMLIMIT")]; got != want {
		t.Errorf("got the limit %d, want %d", got, want)
	}
	systemMemoryLimit = func() int64 { return 20_000_000_000 }
	wants[""] *= 2
	if got, want := Apply(0).Soft, wants[os.Getenv("GOMEMLIMIT")]; got != want {
		t.Errorf("got the limit %d in a resized container, want %d", got, want)
	}
	debug.SetMemoryLimit(unlimited)
	if got := Apply(0).Soft; got != 0 {
		t.Errorf("got the limit %d after the program has removed it", got)
	}
}
