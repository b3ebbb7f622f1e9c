package main

import (
	"context"
	"encoding/binary"
	"io"
	"math"
	"net"
)

// listen serves plain TCP: a client sends a number, and gets so many bytes.
func listen() error {
	listener, err := net.Listen("tcp", addressOf(1))
	if err != nil {
		return err
	}
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				var bytes int64
				for binary.Read(c, binary.LittleEndian, &bytes) == nil {
					_, _ = writeZeros(c, bytes) // the next read fails, too
				}
			}()
		}
	}()
	return nil
}

func writeZeros(w io.Writer, bytes int64) (written int64, err error) {
	for block := make([]byte, min(bytes, 256<<10)); err == nil && written < bytes; {
		var n int
		n, err = w.Write(block[:min(int64(len(block)), bytes-written)])
		written += int64(n)
	}
	return written, err
}

// dial connects to host 1, until ctx ends.
func dial(ctx context.Context) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", addressOf(1))
	if err == nil {
		context.AfterFunc(ctx, func() { c.Close() })
	}
	return c, err
}

func fetch(ctx context.Context, bytes int, to io.Writer) error {
	c, err := dial(ctx)
	if err != nil {
		return err
	}
	return fetchOn(c, bytes, to)
}

func fetchOn(c net.Conn, bytes int, to io.Writer) error {
	if err := binary.Write(c, binary.LittleEndian, int64(bytes)); err != nil {
		return err
	}
	_, err := io.CopyN(to, c, int64(bytes))
	return err
}

// stream fetches bytes without end. Its neighbor fetches one byte at a time.
func stream(ctx context.Context, q request) (reply, error) {
	neighbor, err := dial(ctx)
	if err != nil {
		return reply{}, err
	}
	var arrived counter
	go func() { _ = fetch(ctx, math.MaxInt, &arrived) }() // a failure shows in the rate
	return observe(ctx, q, &arrived, func() error { return fetchOn(neighbor, 1, io.Discard) })
}
