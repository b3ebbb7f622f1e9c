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
// The evidence is the configuration entry that assigned the ID. Compaction can destroy the
// evidence, because a snapshot keeps only its latest configuration. Once a snapshot covers a later
// membership change, the result is false.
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

// isBootstrapped reports whether configuration c results from a bootstrap. A restore or an import
// can leave a configuration at the same index, so isBootstrapped looks at the contents.
//
// A restore leaves only one voter. If c lists several members, it is therefore enough to rule out
// an import, which leaves all voters but the importer without an incarnation (a storage ID).
//
// If c lists one member, the stored initial members decide: a restore and an import both store them
// without addresses.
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
