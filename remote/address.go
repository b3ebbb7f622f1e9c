package raftremote

import (
	"errors"
	"fmt"
	"net"
	"strconv"
)

func splitAddress(address string) (host string, port uint16, err error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, errors.New("want HOST:PORT")
	}
	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || strconv.FormatUint(number, 10) != digits {
		return "", 0, fmt.Errorf("invalid port %q: want a number from 0 to 65535", digits)
	}
	return host, uint16(number), nil
}

// isHost reports whether host names a specific host, as opposed to being empty or a wildcard
// address such as 0.0.0.0.
func isHost(host string) bool {
	ip := net.ParseIP(host)
	return host != "" && (ip == nil || !ip.IsUnspecified())
}

// checkAddress returns an error if other systems could not dial an address.
func checkAddress(address string) error {
	host, port, err := splitAddress(address)
	switch {
	case err != nil:
		return fmt.Errorf("invalid address %q: %w", address, err)
	case port == 0 || !isHost(host):
		return fmt.Errorf("invalid address %q: want a host and a port that other systems can reach",
			address)
	}
	for _, b := range []byte(host) {
		if b <= ' ' || b >= 0x7f || b == '/' || b == '@' {
			return fmt.Errorf("invalid address %q: invalid character in the host name", address)
		}
	}
	return nil
}
