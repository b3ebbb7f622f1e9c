package main

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	tea "github.com/charmbracelet/bubbletea"

	"example.com/raftactor"
)

func TestAParticipantThatRestartsShowsEachLineOnce(t *testing.T) {
	system := actor.NewActorSystem()
	c, err := raftactor.Open(system, "chat", raftactor.Options{}, say)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	numbers, hasFailed := make(chan int, 10), false
	show := func(m tea.Msg) {
		lines, _ := m.([]line)
		for _, l := range lines {
			if l.Number == 3 && !hasFailed {
				hasFailed = true
				panic("the screen has a bug")
			}
			numbers <- l.Number
		}
	}
	p := &participant{chat: c, show: show}
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return p }))
	defer system.Root.Stop(pid)
	for want := 1; want <= 4; want++ {
		system.Root.Send(pid, message{"ann", "hello"})
		select {
		case got := <-numbers:
			if got != want {
				t.Fatalf("got line %d, want %d", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("got no line %d", want)
		}
	}
}
