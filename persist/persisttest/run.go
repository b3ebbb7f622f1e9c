package persisttest

import (
	"testing"

	"example.com/raftactor/node"
)

// A Store is the subject of the checks: it provides the storages of members. The Store of package
// raft satisfies this interface.
type Store interface {
	Open(group string, id node.ID) (node.Storage, error)
}

// A Subject is an empty store, and its optional capabilities.
type Subject struct {
	Store Store
	// Reopen closes the store, whose members are closed, and opens it again with its content. It is
	// nil for a store that is not durable.
	Reopen func() Store
	// MemoryBytes is the approximate memory that the store uses for a member's synced entries. The
	// suite writes several times as much, so that entries are read from the disk. Zero means that
	// all entries stay in memory.
	MemoryBytes int
	// Snapshots returns the number of snapshots of all members, including those being written. It
	// may be nil.
	Snapshots func() int
	// Seed is the seed of the random checks. Default: random.
	Seed uint64
}

// Run runs the checks as subtests of t. It calls open for a new store before each. open registers
// the cleanup with [testing.T.Cleanup].
func Run(t *testing.T, open func(t *testing.T) Subject) {
	for _, c := range checks() {
		t.Run(c.name, func(t *testing.T) {
			subject := open(t)
			if reason := c.skip(subject); reason != "" {
				t.Skip(reason)
			}
			for _, fault := range c.run(subject, patience) {
				t.Error(fault)
			}
		})
	}
}

// A check checks one property of a store.
type check struct {
	name string
	do   func(*probe)
	// needs is a required capability of the subject, or needsNothing.
	needs need
}

// A need is a capability that not every subject has.
type need uint8

const (
	needsNothing need = iota
	needsReopen
	needsEviction
	needsCount
)

// skip returns the reason why a subject cannot be checked, or "".
func (c check) skip(s Subject) string {
	switch {
	case c.needs == needsReopen && s.Reopen == nil:
		return "the store keeps nothing"
	case c.needs == needsEviction && s.MemoryBytes == 0:
		return "all entries stay in memory"
	case c.needs == needsCount && s.Snapshots == nil:
		return "the store cannot count its snapshots"
	}
	return ""
}

// checks returns all checks, in the order in which it is easiest to implement a store.
func checks() []check {
	var all []check
	for _, some := range [][]check{
		identityChecks, metadataChecks, entryChecks, compactionChecks, syncChecks, evictionChecks,
		snapshotChecks,
		durableChecks, randomChecks,
	} {
		all = append(all, some...)
	}
	return all
}
