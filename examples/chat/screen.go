package main

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"os"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/asynkron/protoactor-go/actor"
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

// run shows the chat until the user leaves it, ctx is done, or this member stops.
func run(ctx context.Context, system *actor.ActorSystem, s *screen) error {
	options := []tea.ProgramOption{tea.WithoutSignalHandler(), tea.WithAltScreen()}
	if s.isPipe {
		options = append(options, tea.WithoutRenderer(), tea.WithInput(nil))
	}
	program := tea.NewProgram(s, options...)
	context.AfterFunc(ctx, program.Quit)
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
		return &participant{chat: s.chat, show: program.Send}
	}))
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

func (s *screen) showLines(lines []line) {
	s.shown = lines[len(lines)-1].Number
	format := "%d %s: %s"
	if s.isPipe {
		format = "%d %s %s"
	}
	var rows []string
	for _, l := range lines {
		rows = append(rows, fmt.Sprintf(format, l.Number, plain(l.Name), printable(l.Text)))
	}
	s.show(os.Stdout, rows...)
}

// notice shows what only concerns the user of this member.
func (s *screen) notice(text string) { s.show(os.Stderr, "* "+printable(text)) }

// show adds rows. Scripts get them from a file.
func (s *screen) show(file *os.File, rows ...string) {
	if s.isPipe {
		fmt.Fprintln(file, strings.Join(rows, "\n"))
		return
	}
	s.rows = append(s.rows, rows...)
	s.rows = s.rows[max(0, len(s.rows)-linesMax):]
	s.wrap()
}

// wrap fits the rows into the width, and scrolls to the end unless the user has scrolled up.
func (s *screen) wrap() {
	isAtEnd := s.view.AtBottom()
	style := lipgloss.NewStyle().Width(s.view.Width)
	s.view.SetContent(style.Render(strings.Join(s.rows, "\n")))
	if isAtEnd {
		s.view.GotoBottom()
	}
}

// View implements [tea.Model].
func (s *screen) View() string {
	bar := "members"
	for _, m := range s.status.Members {
		switch bar += fmt.Sprint(" ", m.Id); {
		case m.Id == s.status.Leader:
			bar += " (leader)"
		case m.Contact == raft.MemberInfo_UNREACHABLE:
			bar += " (unreachable)"
		}
	}
	bar += fmt.Sprint(" · term ", s.status.Term)
	if len(s.outbox) > 0 {
		bar += fmt.Sprint(" · sending ", len(s.outbox))
	}
	style := lipgloss.NewStyle().Reverse(true).Inline(true).Width(s.view.Width).MaxWidth(s.view.Width)
	return s.view.View() + "\n" + style.Render(bar) + "\n" + s.input.View()
}

// printable replaces characters that could control the terminal, or reorder what it shows.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) || r == '\u200d' { // the joiner is part of many emoji
			return r
		}
		return utf8.RuneError
	}, strings.ReplaceAll(text, "\t", " "))
}

// plain returns a name without spaces, so that scripts can tell it from the text.
func plain(name string) string { return strings.ReplaceAll(printable(name), " ", "_") }
