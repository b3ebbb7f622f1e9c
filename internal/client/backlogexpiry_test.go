package client

import (
	"context"
	"testing"

	"example.com/raftactor/actor/machine"
)

func TestAStandingBacklogKeepsNothingOfExpiredCalls(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	var b backlog
	b.isBusy.Store(true) // as if its goroutine waited for room
	b.push(Call{Context: ended, Asker: AskerOf(nil)})
	for range 1000 {
		b.push(Call{Context: ended, Done: func(machine.Result, error) {}})
		b.mark(ended)
	}
	b.mark(t.Context())
	if got := len(b.removeExpired(Asker.hasNoCallback)); got != 1000 {
		t.Errorf("got %d expired commands, want 1000", got)
	}
	if len(b.chunks) != 2 || len(b.chunks[0].calls) != 1 {
		t.Errorf("got %d chunks, want one with the first command, and one with the last mark",
			len(b.chunks))
	}
}
