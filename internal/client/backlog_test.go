package client

import (
	"context"
	"slices"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/actortest"
)

func TestACommandWithRoomDoesNotOvertakeTheBacklog(t *testing.T) {
	f := actortest.NewFixture(t)
	s := f.NewStub(1, nil)
	c := clientOf(f, Config{NoSession: true}, 1)
	defer c.Close()
	opened, start := make(chan struct{}), c.backlog.start
	c.backlog.start = func(c Call, waited time.Duration) error { <-opened; return start(c, waited) }
	c.backlog.push(Call{Context: context.Background(), Data: []byte("a")})
	c.AskFor(nil, Call{Context: context.Background(), Data: []byte("b")})
	close(opened)
	<-c.backlog.mark(t.Context())
	f.Settle()
	var got []string
	for _, command := range s.Proposals() {
		got = append(got, string(command.Data))
	}
	if want := []string{"a", "b"}; !slices.Equal(got, want) {
		t.Errorf("got the order %q, want %q", got, want)
	}
}
