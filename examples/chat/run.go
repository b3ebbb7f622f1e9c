package main

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"os"

	"github.com/asynkron/protoactor-go/actor"
	tea "github.com/charmbracelet/bubbletea"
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
	defer system.Root.Stop(pid)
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
	return s.err
}

func readInput(program *tea.Program) {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, math.MaxInt) // the chat limits the length, and explains it
	for lines.Scan() {
		program.Send(entered(lines.Text()))
	}
	program.Send(inputEnd{})
}
