//go:build !unix && !windows

package rescue

// inodeOf returns zero, because this platform has no inode numbers.
func inodeOf(string) uint64 { return 0 }
