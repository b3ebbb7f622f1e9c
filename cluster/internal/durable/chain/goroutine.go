package chain

import (
	"bytes"
	"runtime"
	"runtime/debug"
)

// A goroutineID is the number of a goroutine in a stack trace. Only that text shows which goroutine
// has started another. Writing it takes microseconds, so only a handover does. If Go changes the
// text, the IDs are empty, and a handover holds the calls of a turn's further goroutines.
type goroutineID string

// ownGoroutine reads the first line of the trace, such as "goroutine 7 [running]:".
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
