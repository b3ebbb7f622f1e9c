//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.com/raftactor/internal/suites/powertest/control"
)

const (
	dataDevice    = "/dev/vda"
	controlDevice = "/dev/vdb"
	mountPoint    = "/mnt"

	// bootIDFile is mounted over the kernel's boot ID.
	bootIDFile = "/boot_id"
)

// boot does what an init system would do: it provides the devices and the loopback interface.
func boot() {
	check(unix.Mount("", "/dev", "devtmpfs", 0, ""))
	check(unix.Mount("", "/proc", "proc", 0, ""))
	for _, module := range must(filepath.Glob("/modules/*")) { // in the order of their dependencies
		check(unix.InitModule(must(os.ReadFile(module)), ""))
	}

	socket := must(unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0))
	defer unix.Close(socket)
	loopback := must(unix.NewIfreq("lo"))
	loopback.SetUint16(unix.IFF_UP)
	check(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback))

	setBootID(0)
	check(unix.Mount(bootIDFile, "/proc/sys/kernel/random/boot_id", "", unix.MS_BIND, ""))
}

// setBootID lets new processes see a different boot. By the boot ID, the store distinguishes a
// killed process from a restarted host, and the guest does not really restart after a cut.
func setBootID(number int) {
	check(os.WriteFile(bootIDFile, fmt.Appendln(nil, "boot", number), 0o644))
}

// shutDown ends QEMU, after the console has sent all output.
func shutDown() {
	_ = unix.IoctlSetInt(unix.Stdout, unix.TCSBRK, 1) // tcdrain
	panic(unix.Reboot(unix.LINUX_REBOOT_CMD_RESTART))
}

// openControl opens the control device without the page cache, so each access reaches the host.
func openControl() control.Client {
	return control.Client{
		Device: must(os.OpenFile(controlDevice, os.O_RDWR|unix.O_DIRECT, 0)),
		Sector: must(unix.Mmap(-1, 0, control.SectorBytes,
			unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_SHARED)),
	}
}

// disableFsync makes fsync and fdatasync succeed without an effect, in this whole process.
func disableFsync() {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 1},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO}, // with the error 0
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		fatalf("installing the seccomp filter: %v", errno)
	}
}

// takeKernelLog returns the kernel's latest messages since the last call.
func takeKernelLog() []byte {
	log := make([]byte, 16<<10)
	return log[:must(unix.Klogctl(unix.SYSLOG_ACTION_READ_CLEAR, log))]
}
