package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// A namespace is the network of one host. A thread keeps it alive.
type namespace struct {
	// device has the packets that the host sends, and takes those that it receives.
	device *os.File
	calls  chan func()
}

func newNamespace(ip string, control congestionControl) (*namespace, error) {
	n := &namespace{calls: make(chan func())}
	go func() {
		runtime.LockOSThread() // for good, so the thread ends with the goroutine
		for call := range n.calls {
			call()
		}
	}()
	if err := n.do(func() error { return n.configure(ip, control) }); err != nil {
		n.close()
		return nil, fmt.Errorf("%w: the hosts need Linux with /dev/net/tun and %s, the "+
			"program ip, and the rights of root", err, control)
	}
	return n, nil
}

// do calls a function in the namespace. The processes that it starts stay there.
func (n *namespace) do(f func() error) error {
	result := make(chan error)
	n.calls <- func() { result <- f() }
	return <-result
}

func (n *namespace) configure(ip string, control congestionControl) error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("creating a network namespace: %w", err)
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("opening /dev/net/tun: %w", err)
	}
	request, _ := unix.NewIfreq("tun0") // the name is short enough
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		return errors.Join(fmt.Errorf("creating a TUN device: %w", err), unix.Close(fd))
	}
	n.device = os.NewFile(uintptr(fd), "tun0")
	commands := exec.Command("ip", "-batch", "-")
	commands.Stdin = strings.NewReader(fmt.Sprintf(`link set lo up
link set tun0 mtu %d txqueuelen 10000 up
address add %s/32 dev tun0
route add %s/24 dev tun0 congctl %s
`, packetBytesMax, ip, ipOf(0), control))
	if out, err := commands.CombinedOutput(); err != nil {
		return fmt.Errorf("configuring a TUN device: %w %s", err, strings.Fields(string(out)))
	}
	return nil
}

func (n *namespace) close() {
	if n.device != nil {
		n.device.Close()
	}
	close(n.calls)
}
