//go:build !unix

package rescue

// KeepOwner calls change. On this platform, new files inherit the permissions of their directory.
func KeepOwner(_ string, change func() error) error { return change() }

func inheritOwner(_, _ string, create func() error) error { return create() }
