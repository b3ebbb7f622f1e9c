//go:build !linux

package resources

// CheckWritable returns nil, because the check of permissions is implemented only for Linux.
func (*Host) CheckWritable() error { return nil }
