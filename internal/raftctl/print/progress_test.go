package print

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgressIsReportedOncePerPauseAndAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var notes bytes.Buffer
		step := (&Printer{Notes: &notes}).Progress("asking", 4)
		step()
		time.Sleep(progressPause)
		step()
		step()
		step()
		want := "raftctl: asking: 2 of 4 groups\nraftctl: asking: 4 of 4 groups\n"
		if notes.String() != want {
			t.Errorf("got %q, want %q", &notes, want)
		}
	})
}
