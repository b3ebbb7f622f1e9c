package codec

import (
	"fmt"
	"io"
	"runtime"
	"testing"
)

// A member gives one image to all clients that read an unchanged state, or begin to watch it.
func TestFurtherReadersOfAnImageDoNotEncodeItAgain(t *testing.T) {
	state := map[string]int{}
	for n := range 50_000 {
		state[fmt.Sprint("key", n)] = n
	}
	image, err := plainSettings.Capture(&state, OriginNew, attachNothing)
	must(t, err)
	defer image.Release()
	read := func() (size int64, allocated uint64) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		size, err := image.WriteTo(io.Discard)
		must(t, err)
		runtime.ReadMemStats(&after)
		return size, after.TotalAlloc - before.TotalAlloc
	}
	read()
	read() // a snapshot has only one reader, and need not keep its bytes
	if size, allocated := read(); allocated > uint64(size)/10 {
		t.Errorf("the third reader of %d bytes has allocated %d, want almost none", size, allocated)
	}
}
