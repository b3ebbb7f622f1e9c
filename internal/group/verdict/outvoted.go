package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// explainOutvoted names the members whose state a majority contradicts, with the remedy, or returns
// "". Their logs count for the majority, so they must keep them while another voter is missing.
func (g *Group) explainOutvoted(isComplete bool) string {
	var ids []string
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		if raftstatus.IsOutvoted(g.Answers[id]) {
			ids = append(ids, fmt.Sprint(id))
		}
	}
	if len(ids) == 0 {
		return ""
	}
	subject, object := "Member "+ids[0]+" has", "it"
	if len(ids) > 1 {
		subject, object = "Members "+strings.Join(ids, " and ")+" have", "one at a time"
	}
	remedy := "Remove the cause, and restart " + object + " with a new, empty directory"
	if !isComplete {
		remedy = "Keep each directory until all other members work"
	}
	return fmt.Sprintf("%s another state than a majority, and cannot serve. %s: see %v in "+
		"docs/operating/troubleshooting.md.", subject, remedy, raft.Problem_DIVERGED)
}
