package raftstatus

import (
	"fmt"
	"net"
)

// DescribePorts returns a possible reason why no peer reaches a member, or "". The member
// advertises address, and listens on bound. Different ports are no error, because one may be
// forwarded to the other.
func DescribePorts(address, bound string) string {
	_, advertised, _ := net.SplitHostPort(address)
	_, listening, _ := net.SplitHostPort(bound)
	if advertised == "" || listening == "" || listening == advertised {
		return ""
	}
	return fmt.Sprintf("peers dial this member at %s, but its Listen has the port %s: use one "+
		"port, or forward it", address, listening)
}
