package cloud

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

const tunName = "delay"

// enterNetwork moves the calling thread, which must be locked, to a new network namespace. It
// returns a TUN device. If isDelayed, each packet on loopback leaves through that device, and
// arrives when it is written back. Many kernels lack netem, which could delay it in place.
func enterNetwork(isDelayed bool) (*os.File, error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return nil, fmt.Errorf("creating a network namespace: %w", err)
	}
	tun, err := newTUN()
	if err != nil {
		return nil, fmt.Errorf("creating a TUN device: %w", err)
	}
	if err := configureNetwork(isDelayed); err != nil {
		tun.Close()
		return nil, fmt.Errorf("configuring the network, for which the kernel needs CUBIC, "+
			"sch_ingress, cls_u32 and act_mirred: %w", err)
	}
	return tun, nil
}

func newTUN() (*os.File, error) {
	fd, err := unix.Open(tunDevice, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	request, _ := unix.NewIfreq(tunName) // the name is short enough
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	if err == nil { // as a network card does, the device takes up to 64 KiB at once
		err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4)
	}
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), tunDevice), nil
}

func configureNetwork(isDelayed bool) error {
	// Packets to ::1 would have no delay.
	err := writeSetting("/proc/sys/net/ipv6/conf/all/disable_ipv6", "1")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range []string{"route_localnet", "accept_local"} {
		if err := writeSetting("/proc/sys/net/ipv4/conf/all/"+name, "1"); err != nil {
			return err
		}
	}
	commands := []string{
		"ip link set lo mtu 9000 up",
		// The result must not depend on the host's default for congestion control.
		"ip route replace local 127.0.0.1 dev lo table local congctl cubic",
	}
	if isDelayed {
		commands = append(commands,
			"ip link set "+tunName+" mtu 9000 txqueuelen 10000 up",
			"tc qdisc add dev lo clsact",
			"tc filter add dev lo egress protocol ip u32 match u32 0 0 "+
				"action mirred egress redirect dev "+tunName)
	}
	for _, command := range commands {
		if err := runTool(strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}
