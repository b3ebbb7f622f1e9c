//go:build !linux

package page

// FileSystem names the one that a directory is on, which is not known here.
func FileSystem(string) string { return "an unknown file system" }
