package verdict

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// Compare orders verdicts from the worst to the best.
func Compare(a, b Verdict) int {
	levels := []Level{bad, warning, good}
	return cmp.Or(cmp.Compare(slices.Index(levels, a.Level), slices.Index(levels, b.Level)),
		cmp.Compare(a.margin(), b.margin()))
}

// margin returns how many members the group would have to lose to stop working, or zero if it does
// not work.
func (v Verdict) margin() int {
	if !v.Works {
		return 0
	}
	return v.spare + 1
}

// OfAll returns one verdict for the groups of a process. Its Title counts the groups in the worst
// state, and its Reason is the most common reason among them. One reason is usually enough, because
// a process that is down causes the same reason in all its groups.
func OfAll(groups []Verdict) Verdict {
	if len(groups) == 0 {
		return Verdict{
			Level: warning, Title: "This process has no groups.",
			Reason: "They appear here when it opens them.", Problems: []Problem{},
		}
	}
	worst := slices.MinFunc(groups, Compare)
	isDown := func(v Verdict) bool { return v.Level == bad && !v.isUnknown }
	isAnyDown := slices.ContainsFunc(groups, isDown)
	peers := slices.DeleteFunc(slices.Clone(groups), func(v Verdict) bool {
		return v.Level != worst.Level || v.Works != worst.Works || isDown(v) != isAnyDown
	})
	v := Verdict{
		Works: worst.Works, Level: worst.Level, Reason: commonReason(peers), Problems: []Problem{},
	}
	part := fmt.Sprintf("%s of %s groups", number(len(peers)), number(len(groups)))
	all := fmt.Sprintf("All %s groups work", number(len(groups)))
	atRisk := number(withoutSpare(groups))
	switch {
	case len(groups) == 1:
		v.Title, v.Reason = worst.Title, worst.Reason
	case isAnyDown && len(peers) == 1:
		v.Title = part + " does not work."
	case isAnyDown:
		v.Title = part + " do not work."
	case !worst.Works:
		v.Title = part + " may not work."
	case withoutSpare(groups) == len(groups):
		v.Title = fmt.Sprintf("%s, %s", all, tolerance(0, worst.Level == warning))
	case worst.spare == 0 && worst.Level == warning:
		v.Title = fmt.Sprintf("%s, but %s may lose no more members.", all, atRisk)
		v.Reason = commonReason(slices.DeleteFunc(peers, func(v Verdict) bool {
			return v.spare > 0 // the title does not count this group
		}))
	case worst.Level == warning:
		v.Title = fmt.Sprintf("%s, %s of them with a warning.", all, number(len(peers)))
	case worst.spare == 0:
		v.Title = fmt.Sprintf("%s, but %s may lose no members.", all, atRisk)
	default:
		v.Title = fmt.Sprintf("%s, %s", all, tolerance(worst.spare, false))
	}
	if len(groups) > 1 && worst.Level == good {
		v.Reason = "Each has a leader, and all members answer."
	}
	return v
}

// withoutSpare returns the number of groups that may lose no member.
func withoutSpare(groups []Verdict) (count int) {
	for _, v := range groups {
		if v.spare == 0 {
			count++
		}
	}
	return count
}

// commonReason returns a sentence with the most common reason, and the number of groups that share
// it.
func commonReason(groups []Verdict) string {
	counts, common := map[string]int{}, ""
	for _, v := range groups {
		reason := v.Reason
		if !v.Works && v.Title != doesNotWork {
			reason = v.Title + " " + reason
		}
		if counts[reason]++; counts[reason] > counts[common] {
			common = reason
		}
	}
	switch {
	case len(groups) == 1:
		return common
	case counts[common] == len(groups):
		return fmt.Sprintf("In each of these %s: %s", number(len(groups)), common)
	}
	return fmt.Sprintf("In %s of these %s: %s", number(counts[common]), number(len(groups)),
		common)
}

// number returns a count with commas: 1,000.
func number(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", number(n/1000), n%1000)
}
