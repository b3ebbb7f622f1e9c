package raftctl

import (
	"slices"
	"testing"

	"example.com/raftactor/internal/harness/simtest"
)

func TestTheDeletionOfAClosedGroupNamesItsRemedy(t *testing.T) {
	simulate(t, func(t *testing.T) {
		p := simtest.Of(t).Processes(1)[0]
		openFilled(t, "ann", p)
		must(t, openFilled(t, "bob", p)[0].Close(t.Context()))
		command := []string{"groups", "delete", "--group=bob", "--insecure", "--at", p.Address}
		for _, flags := range [][]string{nil, {"--yes"}, {"--yes", "--force"}} {
			timed(t, exitFailed, "stored at "+p.Address+", but not open: let the program open it",
				slices.Concat(command, flags)...)
		}
		openFilled(t, "bob", p)
		timed(t, exitOK, "is deleted", append(command, "--yes")...)
		backUpAt(t, p, exitOK, "1 group")
	})
}
