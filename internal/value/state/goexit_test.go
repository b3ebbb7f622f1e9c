package state

import (
	"runtime"
	"sync"
	"testing"
)

func TestAWriteThatEndsItsGoroutineLeavesNoStateToRead(t *testing.T) {
	g := New(new(int))
	var writer sync.WaitGroup
	writer.Go(func() {
		_ = g.Write(func(any) error {
			runtime.Goexit()
			return nil
		})
	})
	writer.Wait()
	if err := g.Read(func(any) { t.Error("got a state that may be half changed") }); err == nil {
		t.Error("got no error")
	}
	if g.TryRead(func(any) { t.Error("TryRead has got that state") }) {
		t.Error("got true from TryRead")
	}
}
