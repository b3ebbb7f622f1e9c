package raftactortest

import "testing"

func TestSomeRoundInspectsEachCommandThatCheckPromises(t *testing.T) {
	for name, c := range map[string]struct {
		last                     uint64
		stateBytes, commandsLeft int
	}{
		"a small state":      {10_000, 32<<10 - 1, 1000},
		"the first commands": {255, 1 << 30, 1000},
		"the last commands":  {10_000, 1 << 30, 64},
	} {
		for index := uint64(1); index <= c.last; index++ {
			isInspected := false
			for round := range uint64(rounds) {
				i := inspections{round: round}
				i.stateBytes, i.commandsLeft = c.stateBytes, c.commandsLeft
				isInspected = isInspected || i.includes(index)
			}
			if !isInspected {
				t.Fatalf("%s: no round inspects command %d", name, index)
			}
		}
	}
}

func TestTheInspectedBytesGrowOnlyInProportionToTheCommands(t *testing.T) {
	bytesPerCommand := func(commands int) (bytes int) {
		var i inspections
		for k := range commands {
			if i.commandsLeft = commands - k; i.includes(uint64(k + 1)) {
				i.stateBytes = 100 * (k + 1)
				bytes += i.stateBytes
			}
		}
		return bytes / commands
	}
	if few, many := bytesPerCommand(1000), bytesPerCommand(100_000); many > few*5/4 {
		t.Errorf("got %d bytes for each of 100,000 commands, and %d for each of 1,000", many, few)
	}
}
