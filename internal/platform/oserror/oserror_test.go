package oserror

import (
	"io/fs"
	"net"
	"syscall"
	"testing"
)

func TestAClosedPortRefusesOnEverySystem(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	// The port of a connection has no listener, and no other test can take it.
	holder, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	_, err = net.Dial("tcp", holder.LocalAddr().String())
	if !Is(err, syscall.ECONNRESET, syscall.ECONNREFUSED) || Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want an error that matches only ECONNREFUSED", err)
	}
}

func TestEachCodeOfAFullDiskCounts(t *testing.T) {
	for _, unix := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT} {
		for _, code := range append(equivalents[unix], unix) {
			if err := (&fs.PathError{Op: "write", Path: "file", Err: code}); !IsFull(err) {
				t.Errorf("%v does not count as a full disk", err)
			}
		}
	}
	if IsFull(nil) || IsFull(syscall.EIO) {
		t.Error("no error, or EIO, counts as a full disk")
	}
}
