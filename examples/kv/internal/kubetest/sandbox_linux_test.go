package kubetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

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
	must(t, os.Symlink(binary, s.dir+"/bin/kubectl"))

	cmd := inNamespaces(binary, "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout=30m",
		fmt.Sprint("-every=", *every))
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
		t.Skipf("pods need the right to create namespaces and to mount an ext4 file: %v\n%s",
			err, out)
	}
}

// needPrograms skips the test if a program is missing, unless CI is set.
func needPrograms(t *testing.T, names ...string) {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil && os.Getenv("CI") == "" {
			t.Skip(err)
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
		t.Skipf("containers need the right to create control groups with memory limits: %v", err)
	}
	return dir
}

// limitMemory returns a new control group with a memory limit.
func (s sandbox) limitMemory(t *testing.T, id int, bytes int64) string {
	dir := fmt.Sprint(s.cgroup, "/container-", id)
	must(t, os.Mkdir(dir, 0o755))
	file := dir + "/memory.max"
	if _, err := os.Stat(file); err != nil {
		file = dir + "/memory.limit_in_bytes" // of version 1
	}
	write(t, file, fmt.Sprint(bytes))
	return dir
}

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}
