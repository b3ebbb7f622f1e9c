package producttest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

var otherProgramsNote = regexp.MustCompile(`voters (\[.*\]) run a different executable`)

// A test has one executable. A different Version has the same effect on the comparison of states.
func TestVotersWithADifferentProgramAreNotedWhileTheyRunIt(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		p[2].Options.Version = 1
		values := openSum(t, p...)
		expectVoters := func(want ...string) {
			t.Helper()
			time.Sleep(2 * time.Second)
			got := make([]string, len(values))
			for k, v := range values {
				notes := strings.Join(statusOf(t, v).Notes, "\n")
				if match := otherProgramsNote.FindStringSubmatch(notes); match != nil {
					got[k] = match[1]
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("got notes about the voters %q, want %q", got, want)
			}
		}
		expectVoters("[3]", "[3]", "[1 2]")

		closeSums(t, values[2])
		p[2].Options.Version = 0
		values[2] = reopenSum(t, p[2])
		expectVoters("", "", "")
	})
}
