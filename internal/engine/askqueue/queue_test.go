package askqueue

import (
	"testing"
	"time"
)

// A roomyClient passes each command on at once.
type roomyClient chan string

func (c roomyClient) Send(command Command, _ time.Duration, _ bool) error {
	c <- string(command.Data)
	return nil
}

func (roomyClient) HasRoom([]byte) bool { return true }
func (roomyClient) Progress() Progress  { return Progress{} }
func (roomyClient) Peers() []string     { return nil }

func TestACommandWithRoomDoesNotOvertakeTheLine(t *testing.T) {
	sent, opened := make(roomyClient, 2), make(chan struct{})
	q := New(sent, Config{BytesMax: 1 << 10})
	q.Ask(nil, Command{Context: t.Context(), Data: []byte("a"), After: opened})
	q.Ask(nil, Command{Context: t.Context(), Data: []byte("b")})
	close(opened)
	if got := <-sent + <-sent; got != "ab" {
		t.Errorf("got the order %q, want ab", got)
	}
}
