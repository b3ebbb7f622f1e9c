package raftactortest

import (
	"flag"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// A place is a line of the user's test, as FILE:LINE.
type place string

// callersPlace returns the line of the user's test that has called Run or Explore. These two must
// call it directly.
func callersPlace() place {
	_, file, line, _ := runtime.Caller(2)
	if f := flag.Lookup("test.fullpath"); f == nil || f.Value.String() != "true" {
		file = filepath.Base(file)
	}
	return place(fmt.Sprintf("%s:%d", file, line))
}

// A placedT reports failures at the line that has called Run or Explore. t.Helper cannot do that,
// because the goroutines of a synctest bubble do not have that call on their stacks.
type placedT struct {
	testing.TB
	place place
}

func (t placedT) Logf(format string, args ...any) {
	text := strings.TrimSpace(fmt.Sprintf(format, args...))
	fmt.Fprintf(t.Output(), "%s: %s\n", t.place, strings.ReplaceAll(text, "\n", "\n    "))
}

func (t placedT) Errorf(format string, args ...any) {
	t.Logf(format, args...)
	t.Fail()
}

func (t placedT) Fatalf(format string, args ...any) {
	t.Errorf(format, args...)
	t.FailNow()
}

func (t placedT) Error(args ...any) { t.Errorf("%s", fmt.Sprintln(args...)) }
func (t placedT) Fatal(args ...any) { t.Fatalf("%s", fmt.Sprintln(args...)) }
