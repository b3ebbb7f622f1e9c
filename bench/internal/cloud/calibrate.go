package cloud

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A Calibration has the median times of the model on this host. They include the time of the kernel
// and of the model itself.
type Calibration struct {
	// RoundTrip is the time of one byte over TCP, there and back.
	RoundTrip time.Duration
	// Write is the time to overwrite and sync one block of a file, as a log does.
	Write time.Duration
}

// A measurement ends with the first of these limits.
const (
	samplesMax   = 200
	samplingTime = 500 * time.Millisecond
)

const blockBytes = 4096

// Calibrate measures the model, in at most about a second. It needs one free volume.
func (h *Host) Calibrate() (c Calibration, err error) {
	if c.RoundTrip, err = measureRoundTrip(); err != nil {
		return c, fmt.Errorf("measuring a round trip: %w", err)
	}
	dir := filepath.Join(h.dir, "calibration")
	volumes, err := h.Mount(dir)
	if err != nil {
		return c, err
	}
	if c.Write, err = measureWrite(dir); err != nil {
		err = fmt.Errorf("measuring a write: %w", err)
	}
	return c, errors.Join(err, volumes.Unmount(), os.Remove(dir))
}

// String returns the times, and their sum, which no durable commit can beat.
func (c Calibration) String() string {
	millis := func(d time.Duration) float64 { return d.Seconds() * 1e3 }
	return fmt.Sprintf("As measured, a round trip takes %.2f ms, and a synced write of 4 KiB "+
		"%.2f ms. Their sum, %.2f ms, is the physical limit of a commit.",
		millis(c.RoundTrip), millis(c.Write), millis(c.RoundTrip+c.Write))
}

func measureRoundTrip() (time.Duration, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer listener.Close()
	client, err := net.DialTimeout("tcp", listener.Addr().String(), 5*roundTripMax)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	server, err := listener.Accept()
	if err != nil {
		return 0, err
	}
	defer server.Close()
	send := func(from, to net.Conn) error {
		if _, err := from.Write([]byte{0}); err != nil {
			return err
		}
		_, err := io.ReadFull(to, []byte{0})
		return err
	}
	return medianTime(func() error {
		if err := send(client, server); err != nil {
			return err
		}
		return send(server, client)
	})
}

func measureWrite(dir string) (time.Duration, error) {
	f, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	block := make([]byte, blockBytes)
	// The first call also allocates the block. The median ignores it.
	return medianTime(func() error {
		if _, err := f.WriteAt(block, 0); err != nil {
			return err
		}
		return syncData(f)
	})
}

func medianTime(operation func() error) (time.Duration, error) {
	var times []time.Duration
	for end := time.Now().Add(samplingTime); len(times) < samplesMax; {
		start := time.Now()
		if err := operation(); err != nil {
			return 0, err
		}
		if times = append(times, time.Since(start)); time.Now().After(end) {
			break
		}
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}
