package network

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"example.com/raftactor/bench/internal/subprocess"
)

// TUNDevice is the file through which the kernel creates TUN devices.
const TUNDevice = "/dev/net/tun"

const tunName = "delay"

// enterNamespace moves the calling thread, which must be locked, to a new network namespace. It
// returns a TUN device, which keeps the namespace alive. With hasOffload, the device takes up to
// 64 KiB at once, as a network card does.
func enterNamespace(hasOffload bool) (*os.File, error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return nil, fmt.Errorf("creating a network namespace: %w", err)
	}
	fd, err := unix.Open(TUNDevice, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", TUNDevice, err)
	}
	request, _ := unix.NewIfreq(tunName) // the name is short enough
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if hasOffload {
		request.SetUint16(request.Uint16() | unix.IFF_VNET_HDR)
	}
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	if err == nil && hasOffload {
		err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("creating a TUN device: %w", err), unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), TUNDevice), nil
}

// configure runs commands in the namespace of the calling thread.
func configure(commands ...string) error {
	for _, command := range commands {
		if err := subprocess.RunTool(strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}
