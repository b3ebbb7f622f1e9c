package network

import (
	"errors"
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A Relay reads messages from devices, and writes messages to them at given times. Only one
// goroutine may use it at a time.
//
// Go's timers can be a millisecond late, which is a whole round trip between zones. So that
// goroutine does all the work, and waits in ppoll.
type Relay struct {
	polls    []unix.PollFd
	takers   []func(message []byte) error // one for each of polls
	queue    delayQueue
	input    []byte
	batchMax int
}

// NewRelay returns a relay for messages of up to bytesMax, which takes up to batchMax of them from
// a device at a time. A batch of 1 keeps the times most exactly. A larger one lets the relay catch
// up after a busy host has held it back.
func NewRelay(bytesMax, batchMax int) *Relay {
	return &Relay{input: make([]byte, bytesMax), batchMax: batchMax}
}

// Watch has Run call take for each message from a device. The message is valid until take returns.
func (r *Relay) Watch(fd int, take func(message []byte) error) error {
	r.polls = append(r.polls, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
	r.takers = append(r.takers, take)
	return unix.SetNonblock(fd, true)
}

// Send has Run write a copy of a message to a device when it is due.
func (r *Relay) Send(due time.Time, fd int, message []byte) { r.queue.add(due, fd, message) }

// Run returns the first error of a device, or of a function that takes its messages.
func (r *Relay) Run() error {
	for {
		if err := r.step(); err != nil && !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// step sends the messages that are due, waits, and takes a batch from each device with input.
func (r *Relay) step() error {
	for m, ok := r.queue.takeDue(time.Now()); ok; m, ok = r.queue.takeDue(time.Now()) {
		// A network may lose a packet, and a request may have been aborted.
		_, _ = unix.Write(m.fd, m.data)
	}
	if err := r.wait(); err != nil {
		return err
	}
	for i, poll := range r.polls {
		if poll.Revents == 0 {
			continue
		}
		if err := r.takeBatch(int(poll.Fd), r.takers[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *Relay) takeBatch(fd int, take func([]byte) error) error {
	for range r.batchMax {
		size, err := unix.Read(fd, r.input)
		if errors.Is(err, unix.EAGAIN) {
			break
		} else if err != nil {
			return fmt.Errorf("reading from a device: %w", err)
		}
		if err := take(r.input[:size]); err != nil {
			return err
		}
	}
	return nil
}

// wait returns when a device has input, or the first message is due. It makes a raw system call, so
// that the runtime wakes no other thread to take over.
func (r *Relay) wait() error {
	timeout := unix.Timespec{Sec: 1}
	if due, ok := r.queue.next(); ok {
		timeout = unix.NsecToTimespec(max(0, time.Until(due).Nanoseconds()))
	}
	_, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&r.polls[0])),
		uintptr(len(r.polls)), uintptr(unsafe.Pointer(&timeout)), 0, 0, 0)
	if errno != 0 {
		return fmt.Errorf("waiting for input: %w", errno)
	}
	return nil
}
