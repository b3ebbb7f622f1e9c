package raftactor

// A VersionedCommand is a command that knows which programs can apply it. With it, a rolling
// upgrade delays only the commands that need the new version.
type VersionedCommand interface {
	// MinVersion returns the oldest Options.Version that can apply the command.
	MinVersion() uint32
}
