// Command emulator runs the guest in QEMU, and serves its disks. .ci/power prepares its inputs.
//
//	emulator -kernel FILE -initrd FILE -image FILE -sector BYTES -- GUEST-FLAG...
//
// It only reads the image, and creates two sockets in the working directory. The exit code is 0 if
// the guest reports that all its checks have passed.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"example.com/raftactor/internal/suites/powertest/control"
	"example.com/raftactor/internal/suites/powertest/disk"
	"example.com/raftactor/internal/suites/powertest/nbd"
)

// silenceMax is the time without an order after which the guest's kernel counts as hanging. The
// guest itself ends a step that hangs.
const silenceMax = 15 * time.Minute

func main() {
	var g guest
	flag.StringVar(&g.kernel, "kernel", "", "the `file` with the guest's kernel")
	flag.StringVar(&g.initrd, "initrd", "", "the `file` with the guest's initial RAM disk")
	flag.IntVar(&g.sectorBytes, "sector", 512, "the disk's sector size in `bytes`")
	image := flag.String("image", "", "the `file` with an empty file system")
	flag.Parse()
	g.flags = flag.Args()
	if err := run(g, *image); err != nil {
		fmt.Fprintln(os.Stderr, "emulator:", err)
		os.Exit(1)
	}
}

func run(g guest, image string) error {
	ctx, stop := signal.NotifyContext(context.Background(),
		os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	defer stop()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	data, err := load(image)
	if err != nil {
		return err
	}
	watchdog := time.AfterFunc(silenceMax, func() {
		abort(fmt.Errorf("the guest has been silent for %v", silenceMax))
	})
	defer watchdog.Stop()
	orders := &control.Device{Disk: data, OnOrder: func() { watchdog.Reset(silenceMax) }}

	for socket, device := range map[string]nbd.Device{dataSocket: data, controlSocket: orders} {
		listener, err := net.Listen("unix", socket)
		if err != nil {
			return err
		}
		defer listener.Close()
		go func() {
			if err := serve(listener, device); err != nil {
				abort(fmt.Errorf("serving %s: %w", socket, err))
			}
		}()
	}

	if err := g.command(ctx).Run(); err != nil {
		return cmp.Or(context.Cause(ctx), fmt.Errorf("running QEMU: %w", err))
	}
	if !orders.HasPassed() {
		return errors.New("the guest has ended without passing its checks")
	}
	return nil
}

func load(image string) (*disk.Disk, error) {
	file, err := os.Open(image)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return disk.Load(bufio.NewReaderSize(file, 1<<20))
}

// serve serves a device to one client.
func serve(listener net.Listener, device nbd.Device) error {
	conn, err := listener.Accept()
	if err != nil {
		return err
	}
	defer conn.Close()
	return nbd.Serve(conn, device)
}
