package raftactor

// A VersionedCommand is a command that knows which versions of the program can apply it. A rolling
// upgrade then delays only the commands that need the new version. The commands of an [Alarmer] can
// implement it, too.
//
// [Meta].Version rises only with the first command that needs the new version. Until then, a
// rollback is possible, code guarded by a check such as "c.Version >= 2" does not run, and the
// status contains a note about the pending version.
type VersionedCommand interface {
	// MinVersion returns the oldest Options.Version that can apply the command. It must return the
	// new version if any new field differs from Go's zero value, or older members stop at the
	// command. So compare a slice or a map with nil, and do not test its length.
	MinVersion() uint32
}
