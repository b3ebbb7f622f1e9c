package raftactor_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestTheOperatorSkipsACommandThatPanics(t *testing.T) {
	t.Parallel()
	o := raftactor.Options{Dir: t.TempDir()}
	v := openValue(t, o, applyRepeat)
	propose(t, v, 1)
	if _, err := v.Propose(t.Context(), -1); !errors.Is(err, raft.ErrUnknown) {
		t.Errorf("got %v, want %v", err, raft.ErrUnknown)
	}
	<-v.Done()
	expectError(t, v.Err(), "applyRepeat") // the panic is in the standard library
	expectError(t, v.Read(t.Context(), func(*string) { t.Error("Read sees half a command") }), "has failed")
	must(t, v.Close(t.Context()))
	o.Skip = regexp.MustCompile(`index (\d+)`).FindStringSubmatch(v.Err().Error())[1]
	if got := propose(t, openValue(t, o, applyRepeat), 2); got != "(x)(xx)" {
		t.Errorf("got %q, want the commands before and after", got)
	}
	o.Skip = "7, eight"
	_, err := raftactor.Open(newSystem(), "value", o, applyRepeat)
	expectError(t, err, `invalid index "eight" in Skip`)
}

func applyRepeat(s *string, n int) (string, error) {
	*s += "("
	*s += strings.Repeat("x", n) + ")"
	return *s, nil
}
