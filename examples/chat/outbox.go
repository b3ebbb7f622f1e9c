package main

import (
	"fmt"

	tea "github.com/charmbracelet/bubbletea"
)

// send has the first text in the outbox proposed. That takes as long as there is no majority.
func (s *screen) send() tea.Cmd {
	m := message{s.name, s.outbox[0]}
	return func() tea.Msg {
		s.tell(m)
		return nil
	}
}

// acknowledge removes the first text from the outbox, and sends the next one.
func (s *screen) acknowledge(o outcome) tea.Cmd {
	text := s.outbox[0]
	s.outbox = s.outbox[1:]
	s.acknowledged = max(s.acknowledged, o.number)
	if o.err != nil {
		s.hasFailedLine = true
		s.notice(fmt.Sprintf("not sent: %v: %s", o.err, text))
		if s.input.Value() == "" { // otherwise, the user finds it with the up key
			s.input.SetValue(text)
		}
	}
	if len(s.outbox) == 0 {
		return nil
	}
	return s.send()
}
