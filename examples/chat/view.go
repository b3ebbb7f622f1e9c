package main

import (
	"fmt"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/lipgloss"

	raft "example.com/raftactor/actor"
)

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
	var bar strings.Builder
	bar.WriteString("members")
	for _, m := range s.status.Members {
		fmt.Fprint(&bar, " ", m.Id)
		switch {
		case m.Id == s.status.Leader:
			bar.WriteString(" (leader)")
		case m.Contact == raft.MemberInfo_UNREACHABLE:
			bar.WriteString(" (unreachable)")
		}
	}
	fmt.Fprint(&bar, " · term ", s.status.Term)
	if len(s.outbox) > 0 {
		fmt.Fprint(&bar, " · sending ", len(s.outbox))
	}
	style := lipgloss.NewStyle().Reverse(true).Inline(true).Width(s.view.Width).MaxWidth(s.view.Width)
	return s.view.View() + "\n" + style.Render(bar.String()) + "\n" + s.input.View()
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
