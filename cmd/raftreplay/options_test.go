package main

import (
	"io"
	"strings"
	"testing"
)

func TestBadArgumentsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"-seed 0":      "want a number from 1 on",
		"-seed 9-3":    "want a number from 1 on",
		"-order x":     "want a number from 1 on",
		"-count 0":     "-count is 0",
		"-for -1s":     "want no negative time",
		"./...":        "want the directory of one package",
		"./one ./two":  "want the directory of one package",
		"no/such/path": "no/such/path",
	} {
		code, got := raftreplay(t, strings.Fields(args)...)
		if code != 2 || !strings.Contains(got, want) {
			t.Errorf("%s: got the code %d and %q, want 2 and %q", args, code, got, want)
		}
	}
}

func TestTheLineKeepsWhatDecidesTheRun(t *testing.T) {
	o, err := parseOptions([]string{
		"-seed", "1-9", "-for", "1m", "-run", "Matrix/it's", "my dir", "-timeout", "0",
		"-args", "-tight",
	}, io.Discard)
	got := o.lineOf(trial{"TestMatrix", 7, 2})
	want := "go run " + importPath +
		` -seed 7 -order 2 -run '^TestMatrix$/it'\''s' -timeout 0s 'my dir' -args -tight`
	if err != nil || got != want {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}
