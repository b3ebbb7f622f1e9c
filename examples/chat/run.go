package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	tea "github.com/charmbracelet/bubbletea"

	"example.com/raftactor"
)

// run shows the chat until the user leaves it, ctx is done, or this member stops.
func run(ctx context.Context, system *actor.ActorSystem, s *screen) error {
	options := []tea.ProgramOption{tea.WithoutSignalHandler(), tea.WithAltScreen()}
	if s.isPipe {
		options = append(options, tea.WithoutRenderer(), tea.WithInput(nil))
	}
	program := tea.NewProgram(s, options...)
	context.AfterFunc(ctx, program.Quit)
	p := &participant{chat: s.chat, show: program.Send}
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return p }))
	defer stop(system, pid)
	s.tell = func(m message) { system.Root.Send(pid, m) }
	if s.isPipe {
		go readInput(program)
	}
	if _, err := program.Run(); err != nil {
		return err
	}
	for _, text := range s.outbox {
		fmt.Fprintf(os.Stderr, "not acknowledged: %q\n", text)
	}
	// In a terminal, the user has seen a failed line, and could send it again.
	if s.err == nil && (len(s.outbox) > 0 || s.isPipe && s.hasFailedLine) {
		return errors.New("some of your lines may be missing from the chat")
	}
	return s.err
}

// stop lets the participant send the lines in its mailbox. Without a majority that takes too long,
// and the user has been told which lines are not acknowledged.
func stop(system *actor.ActorSystem, participant *actor.PID) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = raftactor.Poison(ctx, system, participant)
}

func readInput(program *tea.Program) {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, math.MaxInt) // the chat limits the length, and explains it
	for lines.Scan() {
		program.Send(entered(lines.Text()))
	}
	program.Send(inputEnd{})
}
