package cloud

import (
	"errors"
	"fmt"
	"os/signal"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The files that the device process inherits.
const (
	fuseFD = 3 + iota
	tunFD
)

// devices is the state of the device process.
//
// Go's timers can be a millisecond late, which is the whole latency of a volume. So one goroutine
// does all the work, and waits in ppoll. All threads of the process have a real-time priority,
// because the runtime may move that goroutine.
type devices struct {
	files  *volumeFiles
	oneWay time.Duration
	queue  delayQueue
	input  []byte
}

// serveDevices returns when the FUSE mount has ended, and thus all volumes.
func serveDevices(m Model) error {
	signal.Ignore(endSignals...) // the guest needs its volumes until it has ended
	d := devices{
		files: newVolumeFiles(m), oneWay: m.RoundTrip / 2,
		input: make([]byte, fuseRequestBytesMax),
	}
	err := errors.Join(unix.SetNonblock(fuseFD, true), unix.SetNonblock(tunFD, true))
	for err == nil {
		err = d.step()
	}
	if errors.Is(err, unix.ENODEV) || errors.Is(err, unix.ECONNABORTED) {
		return nil
	}
	return err
}

// step sends the messages that are due, waits, and takes at most one request and one packet.
func (d *devices) step() error {
	for {
		m, ok := d.queue.takeDue(time.Now())
		if !ok {
			break
		}
		// A request may have been aborted, and a network may lose a packet.
		_, _ = unix.Write(m.fd, m.data)
	}
	polls := [2]unix.PollFd{{Fd: fuseFD, Events: unix.POLLIN}, {Fd: tunFD, Events: unix.POLLIN}}
	err := d.wait(&polls)
	if err == nil && polls[0].Revents != 0 {
		err = d.takeRequest()
	}
	if err == nil && polls[1].Revents != 0 {
		err = d.takePacket()
	}
	if errors.Is(err, unix.EINTR) || errors.Is(err, unix.EAGAIN) {
		return nil
	}
	return err
}

// wait returns when a file has input, or the first message is due. It makes a raw system call, so
// that the runtime wakes no other thread to take over.
func (d *devices) wait(polls *[2]unix.PollFd) error {
	timeout := unix.Timespec{Sec: 1}
	if due, ok := d.queue.next(); ok {
		timeout = unix.NsecToTimespec(max(0, time.Until(due).Nanoseconds()))
	}
	_, _, errno := unix.RawSyscall6(unix.SYS_PPOLL,
		uintptr(unsafe.Pointer(polls)), uintptr(len(polls)), uintptr(unsafe.Pointer(&timeout)),
		0, 0, 0)
	if errno != 0 {
		return fmt.Errorf("waiting for input: %w", errno)
	}
	return nil
}

func (d *devices) takeRequest() error {
	size, err := unix.Read(fuseFD, d.input)
	if err != nil {
		return fmt.Errorf("reading a FUSE request: %w", err)
	}
	reply, due, err := d.files.handle(time.Now(), d.input[:size])
	if len(reply) > 0 {
		d.queue.add(due, fuseFD, reply)
	}
	return err
}

func (d *devices) takePacket() error {
	size, err := unix.Read(tunFD, d.input)
	if err != nil {
		return fmt.Errorf("reading a packet: %w", err)
	}
	d.queue.add(time.Now().Add(d.oneWay), tunFD, d.input[:size])
	return nil
}
