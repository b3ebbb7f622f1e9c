package main

import (
	"os"
	"strings"
	"time"

	tea "github.com/charmbracelet/bubbletea"
)

func (s *screen) press(key tea.KeyMsg) (cmd tea.Cmd) {
	switch key.Type {
	case tea.KeyCtrlC:
		return tea.Quit
	case tea.KeyEnter:
		typed := s.input.Value()
		if typed != "" {
			s.typed = append(s.typed[:len(s.typed)-1], typed, "")
		}
		s.recalled = len(s.typed) - 1
		s.input.Reset()
		return s.enter(typed)
	case tea.KeyUp:
		s.recall(s.recalled - 1)
	case tea.KeyDown:
		s.recall(s.recalled + 1)
	case tea.KeyPgUp, tea.KeyPgDown:
		s.view, cmd = s.view.Update(key)
	default:
		s.input, cmd = s.input.Update(key)
	}
	return cmd
}

// recall replaces the input by another typed line. The present one keeps its changes.
func (s *screen) recall(k int) {
	s.typed[s.recalled] = s.input.Value()
	s.recalled = min(max(k, 0), len(s.typed)-1)
	s.input.SetValue(s.typed[s.recalled])
	s.input.CursorEnd()
}

// enter sends a text, or executes a command.
func (s *screen) enter(text string) tea.Cmd {
	switch command := strings.TrimSpace(text); {
	case command == "":
	case command == "/help":
		s.show(os.Stderr, help)
	case command == "/quit":
		s.isLeaving = true
		return tea.Tick(closeTimeout, func(time.Time) tea.Msg { return tea.Quit() })
	case text[0] == '/' && !strings.HasPrefix(text, "//"):
		s.notice("unknown command " + command + "; /help lists them")
	default:
		s.outbox = append(s.outbox, strings.TrimPrefix(text, "/"))
		if len(s.outbox) == 1 {
			return s.send()
		}
	}
	return nil
}
