//go:build !unix && !windows

package rescue

// inodeOf returns zero: files have no such number here.
func inodeOf(string) uint64 { return 0 }
