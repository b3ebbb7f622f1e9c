//go:build !linux

package network

import "errors"

// StartHosts fails here.
func StartHosts(Hosts) (stop func() error, err error) {
	return nil, errors.New("the hosts need the network namespaces of Linux")
}
