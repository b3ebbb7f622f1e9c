package proceduretest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// siteVariable has the name of the test for which a process is the site.
const siteVariable = "PROCEDURETEST_SITE"

// Enter returns the site of a test or subtest. If isInside is false, it has instead run the test in
// a new site, in parallel with other tests, and the caller returns. The site gets the flags of the
// test binary. Where the system allows no namespaces, the test is skipped, unless CI is set.
func Enter(t *testing.T, programs Programs, layout Layout) (s *Site, isInside bool) {
	t.Helper()
	if os.Getenv(siteVariable) == t.Name() {
		must(t, setUpNamespaces(t.TempDir()))
		return newSite(t, programs, layout), true
	}
	t.Parallel()
	binary, err := os.Executable()
	must(t, err)
	exactly := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.Command(binary, "-test.run="+exactly, "-test.v", "-test.timeout=15m")
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") {
			cmd.Args = append(cmd.Args, "-"+f.Name+"="+f.Value.String())
		}
	})
	cmd.Env = append(os.Environ(), siteVariable+"="+t.Name(), programsVariable+"="+programs.dir,
		"TMPDIR="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	// The end of this pipe tells the site that the test was killed.
	_, err = cmd.StdinPipe()
	must(t, err)
	out, err := cmd.CombinedOutput()
	isRefused := cmd.Process == nil || strings.Contains(string(out), errNoNamespaces.Error())
	switch {
	case isRefused && os.Getenv("CI") == "":
		t.Skipf("%v: %v\n%s", errNoNamespaces, err, out)
	case err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()+" "):
		t.Errorf("in its site: %v\n%s", err, out)
	case testing.Verbose():
		t.Logf("in its site:\n%s", out)
	}
	return nil, false
}

var errNoNamespaces = errors.New("a site needs user namespaces with the right to mount")

// setUpNamespaces gives the machines their addresses. Only this process and its children see that.
func setUpNamespaces(dir string) error {
	go func() {
		_, _ = os.Stdin.Read(make([]byte, 1))
		os.Exit(1) // the system then ends all processes of the site
	}()
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("%w: %w", errNoNamespaces, err)
	}
	hosts, file := "127.0.0.1 localhost\n", filepath.Join(dir, "hosts")
	for _, host := range Hosts {
		hosts += fmt.Sprintln(ipOf(host), host)
	}
	if err := os.WriteFile(file, []byte(hosts), 0o600); err != nil {
		return err
	}
	return errors.Join(unix.Mount(file, "/etc/hosts", "", unix.MS_BIND, ""), startLoopback())
}

func startLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	request, _ := unix.NewIfreq("lo") // the name is short enough
	request.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request)
}

// Mount gives a machine a volume of some size for its store. Call it before the first start.
func (s *Site) Mount(host string, bytes int) {
	s.t.Helper()
	dir := s.Path(host, filepath.Dir(s.DataDir))
	must(s.t, unix.Mount("app", dir, "tmpfs", 0, fmt.Sprint("size=", bytes)))
	s.t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }) // so that dir can be removed
}

// ipOf returns the IP address of one of the [Hosts].
func ipOf(host string) string { return fmt.Sprint("127.0.0.", 11+slices.Index(Hosts, host)) }
