//go:build !linux

package vfs

// DropCache does nothing on this system, so reads may come from its cache.
func DropCache(File) {}
