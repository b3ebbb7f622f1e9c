package verdict

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
)

// explainSilence describes the silent members, and gives the remedy. It warns against a removal,
// because a member that is only stopped or cut off returns with all its data.
func (g *Group) explainSilence(silent []uint64) string {
	var remedy string
	switch isAbsent := func(id uint64) bool { return g.Answers[id] == nil }; {
	case !slices.ContainsFunc(silent, isAbsent):
		remedy = "Repair the network."
	case len(silent) == 1:
		remedy = "Start it, or repair the network. Replace it only if it is lost for good."
	default:
		remedy = "Start those that are down, or repair the network. Replace only a member that " +
			"is lost for good."
	}
	return g.describeSilence(silent) + " " + remedy
}

// describeSilence describes the silent members. It distinguishes those that do not answer this
// process from those that answer, but are cut off from the leader.
func (g *Group) describeSilence(silent []uint64) string {
	var absent, cutOff, sentences []string
	for _, id := range silent {
		if g.Answers[id] == nil {
			absent = append(absent, fmt.Sprint(id))
		} else {
			cutOff = append(cutOff, fmt.Sprint(id))
		}
	}
	say := func(ids []string, ofOne, ofMany string) {
		if len(ids) == 1 {
			sentences = append(sentences, "Member "+ids[0]+ofOne)
		} else if len(ids) > 1 {
			sentences = append(sentences, "Members "+strings.Join(ids, " and ")+ofMany)
		}
	}
	say(absent, " does not answer.", " do not answer.")
	say(cutOff, " is up, but cut off from the leader.", " are up, but cut off from the leader.")
	return strings.Join(sentences, " ")
}

// CauseOfSilence returns why a member has not answered, if its request was rejected with a reason,
// and otherwise "". It omits the cause of a member's failure, which is among the problems.
func (g *Group) CauseOfSilence(id uint64) string {
	rejected, ok := errors.AsType[*raft.RejectedError](g.Errors[id])
	if !ok || g.Answers[id] != nil || g.HasFailed(id) {
		return ""
	}
	return rejected.Detail
}
