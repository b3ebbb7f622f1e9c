package cloud

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"example.com/raftactor/bench/internal/network"
	"example.com/raftactor/bench/internal/subprocess"
)

const (
	fuseDevice  = "/dev/fuse"
	loopControl = "/dev/loop-control"
)

// Check returns an error that names all that the host lacks for the model, with the remedies.
func Check() error {
	var missing []string
	need := func(err error, what string) {
		if err != nil {
			missing = append(missing, what)
		}
	}
	if isKernelTooOld() {
		missing = append(missing, "Linux 5.8 or later")
	}
	if os.Geteuid() != 0 {
		missing = append(missing, "the rights of root (use sudo)")
	} else {
		unshare := func() error { return unix.Unshare(unix.CLONE_NEWNET | unix.CLONE_NEWNS) }
		need(subprocess.OnOwnThread(unshare),
			"the right to create namespaces (use a privileged container)")
		need(subprocess.OnOwnThread(becomeRealTime),
			"the right to use real-time priorities (use a cgroup with real-time runtime)")
		need(unix.Access("/sys/block", unix.W_OK), "a writable /sys (use a privileged container)")
	}
	for _, device := range []struct{ path, module string }{
		{fuseDevice, "fuse"}, {network.TUNDevice, "tun"}, {loopControl, "loop"},
	} {
		_, err := os.Stat(device.path)
		need(err, fmt.Sprintf("%s (run modprobe %s)", device.path, device.module))
	}
	for _, tool := range []struct{ name, debianPackage string }{
		{"ip", "iproute2"}, {"tc", "iproute2"}, {"mkfs.ext4", "e2fsprogs"},
	} {
		_, err := exec.LookPath(tool.name)
		need(err, fmt.Sprintf("%s on the PATH (install %s)", tool.name, tool.debianPackage))
	}
	if len(missing) > 0 {
		return fmt.Errorf("the model of cloud hardware needs %s", strings.Join(missing, ", "))
	}
	return nil
}

// isKernelTooOld reports whether the kernel is known to lack LOOP_CONFIGURE.
func isKernelTooOld() bool {
	release, _ := os.ReadFile("/proc/sys/kernel/osrelease") // scanning fails without it
	var major, minor int
	_, err := fmt.Sscanf(string(release), "%d.%d", &major, &minor)
	return err == nil && (major < 5 || major == 5 && minor < 8)
}

// becomeRealTime lets the calling thread run before all ordinary threads, with exact timers.
func becomeRealTime() error {
	return unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1}, 0)
}
