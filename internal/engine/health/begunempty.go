package health

import (
	"slices"

	"example.com/raftactor/node"
)

// foundingIDIndex is the log index of the configuration entry that gives a new group its ID,
// provided that the group's first leader completes the bootstrap.
const foundingIDIndex = 3

// hasBegunEmpty reports whether the log proves that the group with the given ID began with an empty
// state: by a bootstrap, and not by a restore, a recovery or an import.
//
// The evidence is the configuration entry that assigned the ID. A snapshot stores only the latest
// configuration that it covers, so the result is false once a snapshot covers a later
// configuration.
func hasBegunEmpty(log node.Log, id node.GroupID) bool {
	snapshot := log.Snapshot()
	if c := snapshot.Configuration; c.Group != 0 {
		return c.Group == id && snapshot.ConfigurationIndex == foundingIDIndex &&
			isBootstrapped(log, c)
	}
	// The error is ignored, because the node has already read these entries.
	entries, _ := log.Configurations()
	for _, e := range entries {
		if c, _ := node.DecodeConfiguration(e.Data); c.Group != 0 {
			// A recovery assigns the ID in the first entry of a new term. A bootstrap assigns the
			// ID in the same term as the previous entry.
			before, _ := log.Term(e.Index - 1)
			return c.Group == id && before == e.Term
		}
	}
	return false
}

// isBootstrapped reports whether configuration c results from a bootstrap, and not from a restore
// or an import. The index of c is no proof: a restore keeps the index of the backup's
// configuration, and an import may use any index. But a restored configuration lists only one
// voter, an imported configuration contains only the importer's incarnation, and both operations
// store the founders (the initial members) without addresses.
func isBootstrapped(log node.Log, c node.Configuration) bool {
	if len(c.Members) > 1 {
		return !slices.ContainsFunc(c.Members, func(m node.Member) bool {
			return m.Suffrage == node.Voter && m.Incarnation == 0
		})
	}
	founders := log.Founders().Members
	return c.Members[0].Incarnation == log.Incarnation() && len(founders) == 1 &&
		founders[0].Address != ""
}
