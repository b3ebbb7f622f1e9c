package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	tea "github.com/charmbracelet/bubbletea"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
)

// TestMain runs the program in the processes that the tests start.
func TestMain(m *testing.M) {
	if os.Getenv("CHAT_PROCESS") != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// A process is a member that a script uses.
type process struct {
	*exec.Cmd
	in  io.WriteCloser
	out *bufio.Scanner
}

func start(t *testing.T, args ...string) *process {
	t.Helper()
	p := &process{Cmd: exec.CommandContext(t.Context(), os.Args[0], append(args, "-pipe")...)}
	p.Env, p.Stderr = append(os.Environ(), "CHAT_PROCESS=1"), t.Output()
	in, err := p.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := p.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	p.in, p.out = in, bufio.NewScanner(out)
	return p
}

func (p *process) say(text string) { fmt.Fprintln(p.in, text) }

// expect reads the next lines.
func (p *process) expect(t *testing.T, want ...string) {
	t.Helper()
	for _, w := range want {
		if p.out.Scan(); p.out.Text() != w {
			t.Fatalf("got %q, want %q", p.out.Text(), w)
		}
	}
}

// Three members show the same lines, also one that was killed and missed some of them.
func TestMemberIsKilledAndReturns(t *testing.T) {
	var founders []string
	for id := range 3 {
		founders = append(founders, fmt.Sprintf("%d=%s", id+1, proxytest.FreeAddress(t)))
	}
	dir := t.TempDir()
	member := func(id int) *process {
		return start(t, "-id", strconv.Itoa(id), "-founders", strings.Join(founders, ","),
			"-dir", filepath.Join(dir, strconv.Itoa(id)), "-insecure", "-name", fmt.Sprint("N", id))
	}
	one, two, three := member(1), member(2), member(3)
	one.say("hello")
	for _, p := range []*process{one, two, three} {
		p.expect(t, "1 N1 hello")
	}
	if err := three.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = three.Wait() // it was killed
	two.say("//where is \x1b[2J three?")
	want := "2 N2 /where is \ufffd[2J three?"
	one.expect(t, want)
	two.expect(t, want)

	three = member(3)
	three.expect(t, "1 N1 hello", want)
	three.say("here")
	three.in.Close() // at the end of the input, the line is sent and printed
	three.expect(t, "3 N3 here")
	for _, p := range []*process{three, two, one} {
		p.say("/quit")
		if err := p.Wait(); err != nil {
			t.Errorf("%v: %v", p.Args, err)
		}
	}
}

// A script learns from the exit code that a line is not in the chat.
func TestARejectedLineFailsTheScript(t *testing.T) {
	p := start(t)
	p.say(strings.Repeat("x", lineBytesMax))
	p.say("hello")
	p.in.Close()
	if err := p.Wait(); p.ProcessState.ExitCode() != 1 {
		t.Errorf("got %v, want the exit code 1", err)
	}
}

func TestFlagErrors(t *testing.T) {
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	taken := "1=" + busy.Addr().String()
	for want, args := range map[string][]string{
		"-nope":                  {"-nope"},
		"needs an argument: -id": {"-founders", "1=localhost:7001", "-id"},
		`argument "now"`:         {"now"},
		"member 4 is not one of": {"-id", "4", "-founders", "1=localhost:7001"},
		"needs an Address":       {"-join", "localhost:7001", "-insecure"},
		"correct a copied ID":    {"-id", "1", "-founders", taken, "-insecure", "-in-memory"},
	} {
		c := exec.Command(os.Args[0], args...)
		c.Env = append(os.Environ(), "CHAT_PROCESS=1")
		_, err := c.Output()
		var exit *exec.ExitError
		if !errors.As(err, &exit) {
			t.Fatalf("%q: got %v, want an exit code", args, err)
		}
		got := string(exit.Stderr)
		if exit.ExitCode() != 2 || !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%q: got %v and %q, want code 2 and one line with %q", args, err, got, want)
		}
	}
}

func TestRoomForgetsOldLines(t *testing.T) {
	var r room
	for k := range linesMax + 5 {
		if n, err := say(&r, message{"Ann", "hello"}); n != k+1 || err != nil {
			t.Fatalf("got %d, %v, want %d", n, err, k+1)
		}
	}
	if _, err := say(&r, message{"Ann", strings.Repeat("x", lineBytesMax)}); err == nil {
		t.Error("a line is too long")
	}
	if len(r.Lines) != linesMax || r.Lines[0].Number != 6 {
		t.Errorf("got %d lines from %d, want %d from 6", len(r.Lines), r.Lines[0].Number, linesMax)
	}
}

// update sends events to a screen. Strings and key types are typed.
func (s *screen) update(events ...any) {
	for _, event := range events {
		switch e := event.(type) {
		case string:
			event = tea.KeyMsg{Type: tea.KeyRunes, Runes: []rune(e)}
		case tea.KeyType:
			event = tea.KeyMsg{Type: e}
		}
		s.Update(event)
	}
}

func TestScreen(t *testing.T) {
	const enter, up, down, left = tea.KeyEnter, tea.KeyUp, tea.KeyDown, tea.KeyLeft
	failed := outcome{err: errors.New("too long")}
	for name, c := range map[string]struct {
		events []any
		input  string   // the last row
		rows   []string // some of the others
	}{
		"a line arrives while another is typed": {
			[]any{"hel", []line{{7, "Bob Ross", "hi"}}, "lo"},
			"Ann> hello",
			[]string{"7 Bob_Ross: hi"},
		},
		"control characters": {
			[]any{[]line{{7, "B\x1b]0;b\a", "\x1b[2J\u202eone\ntwo\u009b"}}},
			"Ann>",
			[]string{"7 B\ufffd]0;b\ufffd: \ufffd[2J\ufffdone\ufffdtwo\ufffd"},
		},
		"history":         {[]any{"one", enter, "two", enter, "new", up, up}, "Ann> one", nil},
		"history returns": {[]any{"one", enter, "new", up, down, down}, "Ann> new", nil},
		"arrows edit":     {[]any{"helo", left, "l"}, "Ann> hello", nil},
		"a failure returns the text": {
			[]any{"one", enter, failed}, "Ann> one", []string{"* not sent: too long: one"},
		},
		"a failure does not replace the input": {
			[]any{"one", enter, "two", failed}, "Ann> two", []string{"* not sent: too long: one"},
		},
		"a failure is in the history": {[]any{"one", enter, "two", failed, up}, "Ann> one", nil},
		"status": {
			[]any{"one", enter, &raft.Status{
				Term: 4, Leader: 2,
				Members: []*raft.MemberInfo{
					{Id: 1}, {Id: 2}, {Id: 3, Contact: raft.MemberInfo_UNREACHABLE},
				},
				Problems: []*raft.Problem{{Detail: "voter 3 is silent"}},
			}},
			"Ann>",
			[]string{
				"* voter 3 is silent",
				"members 1 2 (leader) 3 (unreachable) · term 4 · sending 1",
			},
		},
		"arrivals do not scroll back": {
			[]any{
				tea.WindowSizeMsg{Width: 80, Height: 4},
				[]line{{1, "Bob", "a"}, {2, "Bob", "b"}, {3, "Bob", "c"}, {4, "Bob", "d"}},
				tea.KeyPgUp,
				[]line{{5, "Bob", "e"}},
			},
			"Ann>",
			[]string{"1 Bob: a", "2 Bob: b"},
		},
		"a long line is wrapped": {
			[]any{tea.WindowSizeMsg{Width: 20, Height: 6}, []line{{1, "Bob", "a line that is wrapped"}}},
			"Ann>",
			[]string{"1 Bob: a line that", "is wrapped"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScreen(nil, "Ann", false)
			s.update(tea.WindowSizeMsg{Width: 80, Height: 12})
			s.update(c.events...)
			var rows []string
			for row := range strings.SplitSeq(s.View(), "\n") {
				rows = append(rows, strings.TrimSpace(row))
			}
			if got := rows[len(rows)-1]; got != c.input {
				t.Errorf("the input is %q, want %q", got, c.input)
			}
			for _, want := range c.rows {
				if !slices.Contains(rows, want) {
					t.Errorf("got %q, want the row %q", rows, want)
				}
			}
		})
	}
}

// Texts are sent one at a time, so that they stay in order.
func TestScreenSendsInOrder(t *testing.T) {
	s := newScreen(nil, "Ann", true)
	var sends []bool
	events := []tea.Msg{entered("one"), entered("two"), outcome{number: 1}, outcome{number: 2}}
	for _, event := range events {
		_, cmd := s.Update(event)
		sends = append(sends, cmd != nil)
	}
	if want := []bool{true, false, true, false}; !slices.Equal(sends, want) {
		t.Errorf("got %v, want %v", sends, want)
	}
}
