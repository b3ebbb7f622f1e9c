package print

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheMeterShowsSlowStepsAndErasesItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var terminal strings.Builder
		if newMeter(&terminal, "quick").Stop(); terminal.Len() > 0 {
			t.Errorf("got %q for a quick step", terminal.String())
		}
		r := newMeter(&terminal, "slow").Count(bytes.NewReader(make([]byte, 3e6)), 3e6)
		_, err := io.CopyN(io.Discard, r, 2e6)
		must(t, err)
		time.Sleep(meterPause * 3 / 2)
		_, err = io.Copy(io.Discard, r)
		must(t, err)
		const line = "raftctl: slow: 2 of 3 MB"
		want := "\r" + line + "\r" + strings.Repeat(" ", len(line)) + "\r"
		if terminal.String() != want {
			t.Errorf("got %q, want %q", terminal.String(), want)
		}
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
