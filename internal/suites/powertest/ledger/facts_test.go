package ledger

import (
	"reflect"
	"testing"
)

func TestFactsIncludeThePromisesUpToTheEpochOfTheCut(t *testing.T) {
	commands := func(count int) map[string]int { return map[string]int{"a": count} }
	deletion := func(p Progress) map[Operation]Progress {
		return map[Operation]Progress{Deletion("b"): p}
	}
	joined := map[string]uint64{"dir": 101}
	earlier := Facts{Commands: commands(5)}
	promises := []Promise{
		{1, Facts{Commands: commands(6), Operations: deletion(Begun)}},
		{2, Facts{Operations: deletion(Finished), Joined: joined}},
		{3, Facts{Commands: commands(7), Operations: deletion(Begun)}},
	}
	for epoch, want := range map[int]Facts{
		0: {Commands: commands(5)},
		1: {Commands: commands(6), Operations: deletion(Begun)},
		2: {Commands: commands(6), Operations: deletion(Finished), Joined: joined},
		3: {Commands: commands(7), Operations: deletion(Finished), Joined: joined},
	} {
		if got := earlier.At(epoch, promises); !reflect.DeepEqual(got, want) {
			t.Errorf("epoch %d: got %v, want %v", epoch, got, want)
		}
	}
	if got := earlier.Commands["a"]; got != 5 {
		t.Errorf("At has changed its receiver: got %d commands, want 5", got)
	}
}
