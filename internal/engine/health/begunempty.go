package health

import (
	"slices"

	"example.com/raftactor/node"
)

// foundingIDIndex is the index of the ID's entry if the first leader has ended the founding.
const foundingIDIndex = 3

// hasBegunEmpty reports whether a log proves that an ID comes from the founding of its group, and
// not from a restore, a recovery or an import. Without the founding's entries, the snapshot has to
// have the founding's configuration.
func hasBegunEmpty(log node.Log, id node.GroupID) bool {
	snapshot := log.Snapshot()
	if c := snapshot.Configuration; c.Group != 0 {
		return c.Group == id && snapshot.ConfigurationIndex == foundingIDIndex && isFounded(log, c)
	}
	entries, _ := log.Configurations() // the node has read them, too
	for _, e := range entries {
		if c, _ := node.DecodeConfiguration(e.Data); c.Group != 0 {
			before, _ := log.Term(e.Index - 1) // a recovery begins a term, and a founding does not
			return c.Group == id && before == e.Term
		}
	}
	return false
}

// isFounded reports whether the founders have agreed on a configuration. A restore keeps the index
// of its backup's configuration, and an import may have any index. But a restore has one voter, an
// import knows only the importer's incarnation, and both store their founders without addresses.
func isFounded(log node.Log, c node.Configuration) bool {
	if len(c.Members) > 1 {
		return !slices.ContainsFunc(c.Members, func(m node.Member) bool {
			return m.Suffrage == node.Voter && m.Incarnation == 0
		})
	}
	founders := log.Founders().Members
	return c.Members[0].Incarnation == log.Incarnation() && len(founders) == 1 &&
		founders[0].Address != ""
}
