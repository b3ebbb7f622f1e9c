package cloud

import (
	"errors"
	"os/signal"
	"time"

	"golang.org/x/sys/unix"

	"example.com/raftactor/bench/internal/network"
)

// The files that the device process inherits.
const (
	fuseFD = 3 + iota
	tunFD
)

// serveDevices returns when the FUSE mount has ended, and thus all volumes.
//
// One relay delays both the packets and the replies of the volumes. All threads of the process have
// a real-time priority, because the runtime may move the relay's goroutine.
func serveDevices(m Model) error {
	signal.Ignore(endSignals...) // the guest needs its volumes until it has ended
	relay, files := network.NewRelay(fuseRequestBytesMax, 1), newVolumeFiles(m)
	takeRequest := func(request []byte) error {
		reply, due, err := files.handle(time.Now(), request)
		if len(reply) > 0 {
			relay.Send(due, fuseFD, reply)
		}
		return err
	}
	takePacket := func(packet []byte) error {
		relay.Send(time.Now().Add(m.RoundTrip/2), tunFD, packet)
		return nil
	}
	err := errors.Join(relay.Watch(fuseFD, takeRequest), relay.Watch(tunFD, takePacket))
	if err == nil {
		err = relay.Run()
	}
	if errors.Is(err, unix.ENODEV) || errors.Is(err, unix.ECONNABORTED) {
		return nil
	}
	return err
}
