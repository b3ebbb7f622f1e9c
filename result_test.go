package raftactor_test

import (
	"errors"
	"fmt"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestWrappedErrorsMatchOnEachPathOfAResult(t *testing.T) {
	f := newFleet(t, 3)
	refuse := func(_ *int, text string) (int, error) { return 0, fmt.Errorf("%w of ann: %s", errFunds, text) }
	var all []*raftactor.Value[int, string, int]
	for _, o := range f.options {
		all = append(all, openValue(t, o, refuse))
	}
	all = append(all, connectValue(t, f.options[0].Join, 0, refuse))
	for i, v := range all {
		for _, named := range []error{raft.ErrNotApplied, errNegative} {
			_, err := v.Propose(t.Context(), named.Error())
			if !errors.Is(err, errFunds) || errors.Is(err, named) ||
				err.Error() != "insufficient funds of ann: "+named.Error() {
				t.Errorf("value %d: %q must match only the error that it wraps", i, err)
			}
		}
	}
}

// A client of 22dacac shows all of Data as the text.
func TestTheDataOfAnErrorHasOnlyItsText(t *testing.T) {
	system := newSystem()
	v, err := raftactor.Open(system, "value", raftactor.Options{},
		func(*int, int) (int, error) { return 0, fmt.Errorf("ann: %w", errFunds) })
	must(t, err)
	defer v.Close(t.Context())
	client := raft.NewClient(system, v.PID())
	defer client.Close()
	if got, err := client.Propose(t.Context(), []byte("1")); string(got.Data) != "\x01ann: insufficient funds" {
		t.Errorf("got %q, %v", got.Data, err)
	}
}

func TestCommandErrorsMatchWrappedErrors(t *testing.T) {
	err := &raftactor.CommandError{Reason: fmt.Errorf("ann: %w", errFunds).Error()}
	if !errors.Is(err, errFunds) || errors.Is(err, errors.New("funds")) {
		t.Errorf("%q must match only whole parts", err)
	}
}
