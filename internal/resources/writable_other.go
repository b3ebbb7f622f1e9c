//go:build !linux

package resources

// CheckWritable returns nil, because the check of permissions is implemented only for Linux.
func (*Set) CheckWritable() error { return nil }
