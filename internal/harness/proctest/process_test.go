//go:build unix

package proctest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

type settings struct {
	Greeting string
	Code     int
	Serves   bool
}

// A child logs its greeting, and serves calls or repeats its input.
func TestMain(m *testing.M) {
	if s, isChild := Settings[settings](); isChild {
		fmt.Fprint(os.Stderr, s.Greeting)
		if s.Serves {
			_ = Serve(sleeper{}) // the calls would fail
		}
		_, _ = io.Copy(os.Stdout, os.Stdin)
		os.Exit(s.Code)
	}
	m.Run()
}

func TestOutputAndLogOutlastAChild(t *testing.T) {
	p := Start(t, "child", Child(t, settings{Greeting: "hello"}))
	p.Pause()
	fmt.Fprint(p.Input, "text")
	p.Resume()
	p.Stop()
	if got, err := io.ReadAll(p.Output); string(got) != "text" || p.Log.String() != "hello" {
		t.Errorf("got the output %q, %v and the log %q", got, err, &p.Log)
	}
}

func TestAPausedChildEndsWithItsTest(t *testing.T) {
	var p *Process
	t.Run("test", func(t *testing.T) {
		p = Start(t, "child", Child(t, settings{}))
		p.Pause()
	})
	if !p.HasEnded() {
		t.Error("the child still runs")
	}
}

// A recorder keeps the errors of a test instead of failing it.
type recorder struct {
	testing.TB
	errors Log
}

func (r *recorder) Errorf(format string, args ...any) { fmt.Fprintf(&r.errors, format, args...) }

func TestOnlyACrashFailsTheTest(t *testing.T) {
	for code, want := range []string{"", "", "child has crashed: exit status 2"} {
		r := &recorder{TB: t}
		Start(r, "child", Child(t, settings{Code: code})).Stop()
		if got := r.errors.String(); got != want {
			t.Errorf("code %d: got %q, want %q", code, got, want)
		}
	}
}

type sleeper struct{}

func (sleeper) Sleep(d time.Duration, slept *time.Duration) error {
	time.Sleep(d)
	*slept = d
	return nil
}

func TestACallEndsWithItsReplyItsTimeoutOrItsProcess(t *testing.T) {
	p := Start(t, "child", Child(t, settings{Serves: true}))
	if _, err := p.Call[time.Duration]("Sleep", time.Hour, 0); !errors.Is(err, ErrNoReply) {
		t.Errorf("got %v, want %v", err, ErrNoReply)
	}
	got, err := p.Call[time.Duration]("Sleep", time.Millisecond, time.Minute)
	if got != time.Millisecond || err != nil {
		t.Errorf("got %v, %v, want 1ms", got, err)
	}
	p.Kill()
	if _, err := p.Call[time.Duration]("Sleep", 0, time.Minute); err == nil ||
		errors.Is(err, ErrNoReply) {
		t.Errorf("got %v, want the error of a closed pipe", err)
	}
}

func TestLinesAreJoinedAndSplit(t *testing.T) {
	var got []string
	w := Lines(func(line string) { got = append(got, line) })
	for part := range strings.SplitSeq("a|b\n\nc\nd|\ne", "|") {
		fmt.Fprint(w, part)
	}
	if want := []string{"ab", "", "c", "d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASubtestRunsAloneWithItsVariables(t *testing.T) {
	t.Run("a name (with symbols)", func(t *testing.T) {
		if IsAlone(t, "COLOUR=red") && os.Getenv("COLOUR") != "red" {
			t.Error("the variable is missing")
		}
	})
}
