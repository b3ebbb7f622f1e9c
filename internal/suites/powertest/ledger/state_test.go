package ledger

import (
	"errors"
	"testing"
)

func after(numbers ...int) (s State) {
	for _, n := range numbers {
		_, _ = Apply(&s, Command(n))
	}
	return s
}

func TestCheckAcceptsOnlyAPrefixWithAllAcknowledgedCommands(t *testing.T) {
	const acknowledged = 3
	for name, c := range map[string]struct {
		state           State
		isValid, isLost bool
	}{
		"exact":          {state: after(1, 2, 3), isValid: true},
		"unacknowledged": {state: after(1, 2, 3, 4), isValid: true},
		"empty":          {state: after(), isLost: true},
		"last lost":      {state: after(1, 2), isLost: true},
		"gap":            {state: after(1, 3, 4)},
		"doubled":        {state: after(1, 1, 3)},
		"reordered":      {state: after(2, 1, 3)},
		"corrupted":      {state: State{Count: 3, Checksum: after(1, 2, 3).Checksum, Last: "x"}},
	} {
		err := c.state.Check(acknowledged)
		if (err == nil) != c.isValid || errors.Is(err, ErrLost) != c.isLost {
			t.Errorf("%s: got %v, want valid %t and lost %t", name, err, c.isValid, c.isLost)
		}
	}
}
