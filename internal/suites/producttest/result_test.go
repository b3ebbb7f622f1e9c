package producttest

import (
	"context"
	"errors"
	"fmt"
	"math"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestWrappedErrorsMatchOnEachPathOfAResult(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		refuse := func(_ *int, text string) (int, error) { return 0, fmt.Errorf("%w of ann: %s", errFunds, text) }
		var all []*raftactor.Value[int, string, int]
		for _, o := range f.options {
			all = append(all, openValue(t, o, refuse))
		}
		all = append(all, connectValue(t, f.options[0].Join, 0, refuse))
		for i, v := range all {
			for _, named := range []error{
				errNegative, errors.New("raft: locked"), raft.ErrNotApplied, raft.ErrUnknown,
				raft.ErrClosed, raft.ErrOverloaded, context.DeadlineExceeded,
			} {
				_, err := v.Propose(t.Context(), named.Error())
				if !errors.Is(err, errFunds) || errors.Is(err, named) ||
					err.Error() != "insufficient funds of ann: "+named.Error() {
					t.Errorf("value %d: %q must match what it wraps, and not what it quotes", i, err)
				}
			}
		}
	})
}

func TestTheDataOfAnErrorHasOnlyItsText(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		v, err := raftactor.Open(system, "value", raftactor.Options{},
			func(*int, int) (int, error) { return 0, fmt.Errorf("ann: %w", errFunds) })
		must(t, err)
		defer v.Close(t.Context())
		client := raft.NewClient(system, v.PID())
		defer client.Close()
		if got, err := client.Propose(t.Context(), []byte("1")); string(got.Data) != "\x01ann: insufficient funds" {
			t.Errorf("got %q, %v", got.Data, err)
		}
	})
}

func TestCommandErrorsMatchWrappedErrors(t *testing.T) {
	simulate(t, func(t *testing.T) {
		err := &raftactor.CommandError{Reason: fmt.Errorf("ann: %w", errFunds).Error()}
		if !errors.Is(err, errFunds) || errors.Is(err, errors.New("funds")) {
			t.Errorf("%q must match only whole parts", err)
		}
	})
}

// A result from a restored snapshot has only its text.
func TestTheTextOfAnErrorMatchesNoErrorOfRaft(t *testing.T) {
	simulate(t, func(t *testing.T) {
		for _, target := range []error{raft.ErrNotApplied, raft.ErrCompacted, raft.ErrFenced} {
			err := &raftactor.CommandError{Reason: "inner: " + target.Error()}
			if errors.Is(err, target) || !errors.Is(err, errors.New(target.Error())) {
				t.Errorf("%q must match the program's error with this text, and not that of raft", err)
			}
		}
	})
}

func TestAResultThatJSONCannotExpressReachesCallersAndSubscribers(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type preview struct {
			Text string
			Mean float64
		}
		cut := func(_ *int, text string) (preview, error) { return preview{text[:3], math.NaN()}, nil }
		expect := func(got preview, err error) {
			t.Helper()
			if got.Text != "Gr\xc3" || !math.IsNaN(got.Mean) || err != nil {
				t.Errorf("got %+v, %v, want the cut text and NaN", got, err)
			}
		}
		f := newFleet(t, 3)
		var all []*raftactor.Value[int, string, preview]
		for _, o := range f.options {
			all = append(all, openValue(t, o, cut))
		}
		query := raftactor.NewQuery("preview of a text", cut)
		for _, v := range append(all, connectValue(t, f.options[0].Join, 0, cut)) {
			expect(v.Propose(t.Context(), "Grüße"))
			expect(query.Get(t.Context(), v, "Grüße"))
			for record, err := range v.Follow(t.Context(), "") {
				expect(record.Result, errors.Join(err, record.Err))
				break
			}
		}
	})
}

func TestAResultThatCannotBeDeliveredDoesNotLookRefused(t *testing.T) {
	simulate(t, func(t *testing.T) {
		type ring struct{ Next *ring }
		v := openValue(t, raftactor.Options{}, func(*int, int) (*ring, error) {
			r := new(ring)
			r.Next = r
			return r, nil
		})
		_, err := v.Propose(t.Context(), 1)
		expectError(t, err, "the command was applied")
		if _, isRefusal := errors.AsType[*raftactor.CommandError](err); isRefusal ||
			!errors.Is(err, raft.ErrUnknown) {
			t.Errorf("got %v, want ErrUnknown, and no CommandError", err)
		}
	})
}
