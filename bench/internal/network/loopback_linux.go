package network

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// EnterLoopback moves the calling thread, which must be locked, to a new network namespace. It
// returns a TUN device. If isDelayed, each packet on loopback leaves through that device, and
// arrives when it is written back.
func EnterLoopback(isDelayed bool) (*os.File, error) {
	tun, err := enterNamespace(true)
	if err != nil {
		return nil, err
	}
	if err := configureLoopback(isDelayed); err != nil {
		tun.Close()
		return nil, fmt.Errorf("configuring the network, for which the kernel needs CUBIC, "+
			"sch_ingress, cls_u32 and act_mirred: %w", err)
	}
	return tun, nil
}

// enable turns on a setting of the calling thread's namespace.
func enable(setting string) error { return os.WriteFile("/proc/sys/net/"+setting, []byte("1"), 0) }

func configureLoopback(isDelayed bool) error {
	// Packets to ::1 would have no delay.
	err := enable("ipv6/conf/all/disable_ipv6")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range []string{"route_localnet", "accept_local"} {
		if err := enable("ipv4/conf/all/" + name); err != nil {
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
	return configure(commands...)
}
