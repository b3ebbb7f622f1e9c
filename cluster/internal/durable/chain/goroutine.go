package chain

import (
	"bytes"
	"runtime"
	"runtime/debug"
)

// A goroutineID is a goroutine's number in a stack trace. Only a stack trace shows which goroutine
// started which. Formatting one takes microseconds, so it is done only during a handover. If Go
// changes the format, the IDs are empty, and a handover holds the calls from goroutines that a turn
// has started.
type goroutineID string

// ownGoroutine parses the first line of the stack trace, such as "goroutine 7 [running]:".
func ownGoroutine() goroutineID {
	var start [40]byte
	return idAfter(start[:runtime.Stack(start[:], false)], "goroutine ")
}

// parentGoroutine reads a line such as "created by main.main in goroutine 1".
func parentGoroutine() goroutineID {
	_, creation, _ := bytes.Cut(debug.Stack(), []byte("\ncreated by "))
	return idAfter(creation, " in goroutine ")
}

func idAfter(trace []byte, label string) goroutineID {
	_, rest, _ := bytes.Cut(trace, []byte(label))
	digits := len(rest) - len(bytes.TrimLeft(rest, "0123456789"))
	return goroutineID(rest[:digits])
}
