//go:build !linux

package host

// CheckWritable finds no obstacle, because it knows the permissions only on Linux.
func (*Host) CheckWritable() error { return nil }
