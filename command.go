package raftactor

// A VersionedCommand is a command that knows which versions of the program can apply it. A rolling
// upgrade then delays only the commands that need the new version. The commands of an [Alarmer] can
// implement it, too.
type VersionedCommand interface {
	// MinVersion returns the oldest Options.Version that can apply the command.
	MinVersion() uint32
}
