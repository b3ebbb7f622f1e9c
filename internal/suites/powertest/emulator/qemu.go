package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// The sockets have relative names, because the path of a socket is limited to about 100 bytes.
const dataSocket, controlSocket = "data.sock", "control.sock"

// kernelFlags keep the console quiet, end QEMU after a panic, and omit work that is slow in an
// emulated processor.
const kernelFlags = "console=ttyS0 loglevel=1 panic=-1 " +
	"mitigations=off norandmaps tsc=reliable cryptomgr.notests"

// A guest is a virtual machine with two disks, a console and no network. Its processor is emulated,
// so it needs neither KVM nor root.
type guest struct {
	kernel, initrd string
	sectorBytes    int
	flags          []string // for its first process
}

// command returns the command that runs the guest until it reboots, or until ctx is done.
func (g guest) command(ctx context.Context) *exec.Cmd {
	sectors := fmt.Sprintf("logical_block_size=%d,physical_block_size=%[1]d", g.sectorBytes)
	cmd := exec.CommandContext(ctx, "qemu-system-x86_64",
		"-accel", "tcg", "-cpu", "Nehalem", "-m", "1024", "-no-reboot",
		"-nodefaults", "-nic", "none", "-display", "none", "-serial", "stdio",
		"-kernel", g.kernel, "-initrd", g.initrd,
		"-append", fmt.Sprintf("%s -- -sector %d %s",
			kernelFlags, g.sectorBytes, strings.Join(g.flags, " ")),
		// The guest names the disks in this order: vda and vdb.
		"-drive", "if=none,id=data,format=raw,file=nbd:unix:"+dataSocket,
		"-device", "virtio-blk-pci,drive=data,discard=off,"+sectors,
		"-drive", "if=none,id=control,format=raw,file=nbd:unix:"+controlSocket,
		"-device", "virtio-blk-pci,drive=control")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd
}
