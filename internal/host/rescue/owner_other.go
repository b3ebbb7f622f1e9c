//go:build !unix

package rescue

// KeepOwner makes a change in a directory. New files inherit its permissions.
func KeepOwner(_ string, change func() error) error { return change() }
