package main

import (
	"context"
	"fmt"
	"time"

	"github.com/charmbracelet/bubbles/textinput"
	"github.com/charmbracelet/bubbles/viewport"
	tea "github.com/charmbracelet/bubbletea"
	"github.com/charmbracelet/lipgloss"

	raft "example.com/raftactor/actor"
)

const help = `Enter sends the line. Up and down recall earlier ones, page up and down scroll.
/quit ends the program, like Ctrl-C. The next start shows the missed lines.
//text sends /text.`

// A screen is the model of the terminal. A script has a screen, too, which prints the lines.
type screen struct {
	chat     *chat
	tell     func(message) // sends to the participant
	name     string
	isPipe   bool
	err      error // why this member has stopped
	status   *raft.Status
	problems map[string]bool // those that were shown

	rows  []string // lines and notices
	view  viewport.Model
	input textinput.Model
	// typed has the lines that the user has typed, and at last the new one. The input has the one
	// at recalled.
	typed    []string
	recalled int

	// outbox has the texts that are not acknowledged. One is in flight at a time, so that they stay
	// in order.
	outbox []string
	// hasFailedLine is true if a text was not sent.
	hasFailedLine bool
	// acknowledged and shown are numbers of lines. A screen that is leaving waits for its last
	// line.
	acknowledged, shown int
	isLeaving           bool
}

// Events, besides those of bubbletea, *raft.Status, and []line for new lines.
type (
	entered  string   // a line of the standard input, from a script
	inputEnd struct{} // the end of the standard input
	// outcome is what became of the first text in the outbox: its number in the chat, or an error.
	outcome struct {
		number int
		err    error
	}
)

func newScreen(c *chat, name string, isPipe bool) *screen {
	s := &screen{
		chat: c, name: name, isPipe: isPipe, status: &raft.Status{}, problems: map[string]bool{},
		input: textinput.New(), typed: []string{""},
	}
	s.input.Prompt = plain(name) + "> "
	s.input.Focus()
	s.notice("/help lists the keys and commands")
	return s
}

// Init implements [tea.Model].
func (s *screen) Init() tea.Cmd { return tea.Batch(textinput.Blink, s.poll) }

// poll returns the status after a pause.
func (s *screen) poll() tea.Msg {
	time.Sleep(time.Second / 2)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	status, err := s.chat.Status(ctx)
	if err != nil {
		return &raft.Status{}
	}
	if leader, err := s.chat.LeaderStatus(ctx); err == nil {
		status.Members = leader.Members // only the leader knows which of them are reachable
	}
	return status
}

// Update implements [tea.Model].
func (s *screen) Update(event tea.Msg) (tea.Model, tea.Cmd) {
	cmd := s.handle(event)
	if s.isLeaving && len(s.outbox) == 0 && s.shown >= s.acknowledged {
		return s, tea.Quit
	}
	return s, cmd
}

func (s *screen) handle(event tea.Msg) (cmd tea.Cmd) {
	switch event := event.(type) {
	case tea.KeyMsg:
		return s.press(event)
	case tea.WindowSizeMsg:
		s.view.Width, s.view.Height = event.Width, max(0, event.Height-2)
		s.input.Width = max(1, event.Width-lipgloss.Width(s.input.Prompt)-1)
		s.wrap()
	case entered:
		return s.enter(string(event))
	case inputEnd:
		s.isLeaving = true
	case []line:
		s.showLines(event)
	case *raft.Status:
		s.status = event
		for _, p := range event.Problems {
			// The detail can change all the time.
			if key := fmt.Sprint(p.Kind, p.Member); !s.problems[key] {
				s.problems[key] = true
				s.notice(p.Detail)
			}
		}
		return s.poll
	case outcome:
		return s.acknowledge(event)
	case error:
		s.err = event
		return tea.Quit
	default:
		s.input, cmd = s.input.Update(event)
	}
	return cmd
}
