package rafterr

import "strings"

// RefusalPrefix precedes the reason for which one of two processes has refused a connection.
const RefusalPrefix = "connection refused by the protocol: "

// IsRefusal reports whether a request has failed because a process runs at the address, but the two
// do not accept each other. The cause of a failed request reaches its sender only as text.
func IsRefusal(err error) bool { return strings.Contains(err.Error(), RefusalPrefix) }
