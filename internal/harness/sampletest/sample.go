package sampletest

import (
	"flag"
	"iter"
	"testing"

	"example.com/raftactor/internal/harness/timertest"
)

var all = flag.Bool("all", false, "try every case where tests otherwise try a sample")

// isTimed reports whether the flag -for is set, which belongs to package timertest.
func isTimed() bool { return flag.Lookup("for").Value.String() != "0s" }

// Rounds returns the numbers from 0 to count-1 with -all, and otherwise the first tenth. With -for,
// it returns numbers for that time instead. It ends when the test has failed.
func Rounds(t *testing.T, count int) iter.Seq[int] {
	if isTimed() {
		return timertest.Rounds(t, 1)
	}
	if !*all {
		count = (count + 9) / 10
	}
	return func(yield func(int) bool) {
		for n := 0; n < count && !t.Failed(); n++ {
			if !yield(n) {
				return
			}
		}
	}
}

// SkipIfShort skips a test with -short, which .ci/races sets for the detector. It is for tests
// that take ten times as long there, and in which the detector has little to find, because their
// work is in one goroutine.
func SkipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for -short")
	}
}

// SkipUnlessAll skips a test without -all, which .ci/long sets. It is for tests that take as long
// as those of a whole package.
func SkipUnlessAll(t *testing.T) {
	t.Helper()
	if !*all {
		t.Skip("runs only with -all")
	}
}

// SkipIfQuick skips a test unless -all, -for or -run asks for it. .ci/steps/cases runs it, and
// .ci/long in the module cluster. It is for the most costly tests, and for those that need a
// program of .ci/steps/programs.
func SkipIfQuick(t *testing.T) {
	t.Helper()
	if IsQuick() {
		t.Skip("runs only with -all, -for or -run")
	}
}

// IsQuick reports whether this is a run without flags, such as that of README's command.
func IsQuick() bool {
	return !*all && !isTimed() && flag.Lookup("test.run").Value.String() == ""
}

// Stride returns n for a test that tries every nth case: usual, or 1 with -all or -for.
func Stride(usual int) int {
	if *all || isTimed() {
		return 1
	}
	return usual
}
