package ledger

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestCutsBeginWithTheLastEpochAndRepeatNoneEarly(t *testing.T) {
	got := ChooseEpochs(rand.New(rand.NewPCG(1, 0)), 6, 3, 6, nil)
	if len(got) != 6 || got[0] != 6 {
		t.Fatalf("got %v, want six epochs, and 6 first", got)
	}
	if want := []int{3, 4, 5, 6}; !slices.Equal(slices.Sorted(slices.Values(got[:4])), want) {
		t.Errorf("got %v, want each of %v before a repetition", got, want)
	}
}

func TestCutsPreferEpochsThatAppendNoCommand(t *testing.T) {
	const appending = 500 // the first half of the epochs
	var promises []Promise
	for epoch := range appending {
		promises = append(promises, Promise{epoch, Facts{Commands: map[string]int{"a": epoch + 1}}})
	}
	got := 0
	for _, epoch := range ChooseEpochs(rand.New(rand.NewPCG(1, 0)), 200, 0, 999, promises) {
		if epoch < appending {
			got++
		}
	}
	if got < 30 || got > 70 {
		t.Errorf("got %d of 200 cuts in appending epochs, want about a quarter", got)
	}
}
