package kubetest

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

var every = flag.Bool("every", false, "also run the tests that need Kubernetes or Prometheus")

// These variables have the fields of the sandbox in which a process runs.
const dirVariable, cgroupVariable = "KUBETEST_DIR", "KUBETEST_CGROUP"

// A sandbox is a process in new namespaces. Its processes, mounts and networks end with it.
type sandbox struct {
	// dir has the programs in bin, and all other files. cgroup is the parent of the containers'
	// control groups. The test's first process removes both.
	dir, cgroup string
}

// enter returns the sandbox of a test. If isInside is false, it has instead run the test in a new
// sandbox, and the caller returns.
func enter(t *testing.T) (s sandbox, isInside bool) {
	if dir := os.Getenv(dirVariable); dir != "" {
		go func() {
			_, _ = os.Stdin.Read(make([]byte, 1))
			os.Exit(1) // the system then ends all processes of the sandbox
		}()
		syscall.Umask(0o022)
		must(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
		must(t, syscall.Mount("run", "/run", "tmpfs", 0, "")) // for the names of "ip netns"
		return sandbox{dir, os.Getenv(cgroupVariable)}, true
	}
	s = sandbox{dir: t.TempDir()}
	needNamespaces(t, s.dir)
	s.cgroup = newCgroup(t)
	needPrograms(t, "ip", "nsenter", "chroot", "rclone")
	run(t, "go", "-C", example, "build", "-ldflags=-w", "-o", s.dir+"/bin/",
		".", "example.com/raftactor/cmd/raftctl")
	binary, err := os.Executable()
	must(t, err)

	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	cmd := inNamespaces(binary, "-test.run=^"+t.Name()+"$/("+subtests+")", "-test.v",
		"-test.timeout=1h", fmt.Sprint("-every=", *every))
	cmd.Env = append(os.Environ(), dirVariable+"="+s.dir, cgroupVariable+"="+s.cgroup)
	_, err = cmd.StdinPipe() // its end shows the sandbox that the test was killed
	must(t, err)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	must(t, cmd.Run())
	return s, false
}

func inNamespaces(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID,
	}
	return cmd
}

// needNamespaces skips the test unless it may create namespaces, and mount a volume in them. A
// tmpfs would need no root, but its files would count against the memory limit.
func needNamespaces(t *testing.T, dir string) {
	const try = `mount --make-rprivate / && mkfs.ext4 -q "$0/try" 8M && mount -o loop "$0/try" "$0"`
	if out, err := inNamespaces("sh", "-c", try, dir).CombinedOutput(); err != nil {
		skipUnlessEvery(t, "pods need the right to create namespaces and to mount an ext4 "+
			"file: %v\n%s", err, out)
	}
}

// skipUnlessEvery fails a test that -every has asked for, because a skipped test would pass.
func skipUnlessEvery(t *testing.T, format string, args ...any) {
	if *every {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}

// needPrograms skips the test if a program is missing, unless CI or -every is set.
func needPrograms(t *testing.T, names ...string) {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil && os.Getenv("CI") == "" && !*every {
			t.Skip(err)
		} else if err != nil {
			t.Fatalf("%v: CONTRIBUTING.md names the programs that tests need", err)
		}
	}
}

// newCgroup returns a control group below that of this process, whose children can have memory
// limits. It skips the test if the system allows none.
func newCgroup(t *testing.T) string {
	own, parent := read(t, "/proc/self/cgroup"), "/sys/fs/cgroup"
	v1 := regexp.MustCompile(`(?m)^\d+:memory:(.*)$`).FindStringSubmatch(own)
	if v1 != nil {
		parent += "/memory" + v1[1]
	} else {
		parent += strings.TrimPrefix(strings.TrimSpace(own), "0::")
	}
	dir, err := os.MkdirTemp(parent, "kubetest-")
	if err == nil {
		t.Cleanup(func() {
			children, _ := filepath.Glob(dir + "/container-*") // the pattern is valid
			for _, group := range append(children, dir) {
				must(t, os.Remove(group))
			}
		})
		err = os.Chmod(dir, 0o755)
	}
	if err == nil && v1 == nil {
		err = os.WriteFile(dir+"/cgroup.subtree_control", []byte("+memory"), 0)
	}
	if err != nil {
		skipUnlessEvery(t, "containers need the right to create control groups with memory "+
			"limits: %v", err)
	}
	return dir
}

// limitMemory returns a new control group with a memory limit.
func (s sandbox) limitMemory(id, bytes int64) (string, error) {
	dir := fmt.Sprint(s.cgroup, "/container-", id)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", err
	}
	file := dir + "/memory.max"
	if _, err := os.Stat(file); err != nil {
		file = dir + "/memory.limit_in_bytes" // of version 1
	}
	return dir, writeFile(file, fmt.Sprint(bytes))
}

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	must(t, execute(name, args...))
}

func execute(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w\n%s", name, args, err, out)
	}
	return nil
}
