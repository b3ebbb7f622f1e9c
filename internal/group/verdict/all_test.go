package verdict

import (
	"fmt"
	"slices"
	"testing"
)

func TestOneVerdictForAllGroups(t *testing.T) {
	fine := Verdict{Works: true, Level: good, spare: 1, Title: "It works.", Reason: "All answer."}
	alone := Verdict{Works: true, Level: good}
	warned := Verdict{Works: true, Level: warning, spare: 1, Reason: "A problem."}
	atRisk := Verdict{Works: true, Level: warning, Reason: "3 is silent."}
	unclear := Verdict{Level: warning, Title: "No answer.", Reason: "2 leads."}
	closed := Verdict{Level: bad, Title: "Closed.", Reason: "Ask another.", isUnknown: true}
	down := Verdict{Level: bad, Title: doesNotWork, Reason: "No leader."}
	for want, groups := range map[string][]Verdict{
		"warning: This process has no groups. They appear here when it opens them.": nil,

		"good: It works. All answer.": {fine},

		"bad: 1 of 2 groups may not work. Closed. Ask another.": {fine, closed},

		"bad: 1 of 3 groups does not work. No leader.": {fine, closed, down},

		"good: All 1,005 groups work, and may lose 1 member. Each has a leader, and all members " +
			"answer.": slices.Repeat([]Verdict{fine}, 1005),

		"good: All 2 groups work, but 1 may lose no members. Each has a leader, and all members " +
			"answer.": {fine, alone},

		"warning: All 2 groups work, 1 of them with a warning. A problem.": {alone, warned},

		"warning: All 3 groups work, but 2 may lose no more members. In each of these 2: 3 is " +
			"silent.": {warned, atRisk, atRisk},

		"warning: All 3 groups work, but 1 may lose no more members. 3 is " +
			"silent.": {warned, warned, atRisk},

		"warning: All 4 groups work, but 2 may lose no more members. In 1 of these 2: 3 is " +
			"silent.": {warned, warned, atRisk, {Works: true, Level: warning, Reason: "2 hangs."}},

		"warning: All 2 groups work, but may lose no more members. In each of these 2: 3 is " +
			"silent.": {atRisk, atRisk},

		"warning: All 2 groups work, but may lose no more members. 3 is silent.": {alone, atRisk},

		"warning: 1 of 2 groups may not work. No answer. 2 leads.": {atRisk, unclear},

		"bad: 1 of 2 groups does not work. No leader.": {unclear, down},

		"bad: 2 of 3 groups do not work. In each of these 2: No leader.": {down, fine, down},
	} {
		v := OfAll(groups)
		if got := fmt.Sprintf("%s: %s %s", v.Level, v.Title, v.Reason); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
