package member

import "testing"

func TestThePhasesOfAMember(t *testing.T) {
	for name, c := range map[string]struct {
		changes []change
		want    phase
	}{
		"a start":                     {[]change{opened}, phaseRunning},
		"a failure during the start":  {[]change{halted}, phaseStarting},
		"the end of such a start":     {[]change{halted, opened}, phaseFailed},
		"a failure":                   {[]change{opened, halted}, phaseFailed},
		"the stop for an erasure":     {[]change{opened, erasureBegun, halted}, phaseErasing},
		"the erasure of a failed one": {[]change{opened, halted, erasureBegun}, phaseErasing},
		"an erasure":                  {[]change{opened, erasureBegun, halted, erased}, phaseGone},
		"an erasure that fails": {
			[]change{opened, erasureBegun, halted, erasureFailed}, phaseFailed,
		},
		"the same after Close": {
			[]change{opened, erasureBegun, dropped, halted, erasureFailed}, phaseGone,
		},
		"Close during the start": {[]change{dropped, halted, opened}, phaseGone},
	} {
		got, hasHalted := phaseStarting, false
		for _, next := range c.changes {
			hasHalted = hasHalted || next == halted
			got = got.after(next, hasHalted)
		}
		if got != c.want {
			t.Errorf("%s: got phase %d, want %d", name, got, c.want)
		}
	}
}
