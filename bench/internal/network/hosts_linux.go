package network

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"example.com/raftactor/bench/internal/subprocess"
)

const packetBytesMax, batchPacketsMax = 1500, 256

// StartHosts gives each host a namespace, and carries the packets between them until stop is
// called. The caller ends the processes of the hosts, also after an error.
func StartHosts(h Hosts) (stop func() error, err error) {
	c := &carrier{
		Hosts: h, relay: NewRelay(packetBytesMax, batchPacketsMax), router: newRouter(h.Shape),
		devices: map[int]*os.File{},
	}
	for host := 1; host <= h.Count && err == nil; host++ {
		err = subprocess.OnOwnThread(func() error { return c.addHost(host) })
	}
	if err == nil {
		stop, err = c.start()
	}
	if err != nil {
		c.closeDevices()
	}
	return stop, err
}

// A carrier passes packets from host to host. After start, it belongs to the relay's goroutine.
type carrier struct {
	Hosts
	relay   *Relay
	router  router
	devices map[int]*os.File // by host
}

// addHost moves the calling thread to the host's new namespace.
func (c *carrier) addHost(host int) error {
	device, err := enterNamespace(false) // the shape applies to single packets
	if err == nil {
		c.devices[host] = device
		err = configure("ip link set lo up",
			fmt.Sprintf("ip link set %s mtu %d txqueuelen 10000 up", tunName, packetBytesMax),
			fmt.Sprintf("ip address add %s/32 dev %s", IPOf(host), tunName),
			fmt.Sprintf("ip route add %s/24 dev %s congctl %s", IPOf(0), tunName, c.Control))
	}
	if err != nil {
		return fmt.Errorf("%w: the hosts need Linux with %s and %s, the program ip, and the "+
			"rights of root", err, TUNDevice, c.Control)
	}
	take := func(packet []byte) error {
		c.carry(host, packet)
		return nil
	}
	return errors.Join(c.relay.Watch(int(device.Fd()), take), c.Start(host))
}

// start runs the relay, which ends with the input from a pipe.
func (c *carrier) start() (stop func() error, err error) {
	input, output, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	if err := c.relay.Watch(int(input.Fd()), func([]byte) error { return io.EOF }); err != nil {
		return nil, errors.Join(err, input.Close(), output.Close())
	}
	ended := make(chan error, 1)
	go func() { ended <- c.relay.Run() }()
	return func() error {
		defer c.closeDevices()
		defer input.Close()
		output.Close()
		if err := <-ended; err != io.EOF {
			return fmt.Errorf("carrying packets: %w", err)
		}
		return nil
	}, nil
}

func (c *carrier) carry(from int, packet []byte) {
	const headerBytes, lastOfDestination = 20, 19
	if isIPv4 := len(packet) >= headerBytes && packet[0]>>4 == 4; !isIPv4 {
		return
	}
	route := Route{from, int(packet[lastOfDestination])}
	receiver := c.devices[route.To]
	if receiver == nil {
		return
	}
	if c.Observe != nil {
		c.Observe(route, len(packet))
	}
	if arrival, arrives := c.router.transmit(time.Now(), route, len(packet)); arrives {
		c.relay.Send(arrival, int(receiver.Fd()), packet)
	}
}

func (c *carrier) closeDevices() {
	for _, device := range c.devices {
		device.Close()
	}
}
