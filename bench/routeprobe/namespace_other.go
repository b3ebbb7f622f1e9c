//go:build !linux

package main

import (
	"errors"
	"os"
)

// A namespace cannot be made here.
type namespace struct{ device *os.File }

func newNamespace(string, congestionControl) (*namespace, error) {
	return nil, errors.New("the hosts need the network namespaces of Linux")
}

func (*namespace) do(func() error) error { return errors.ErrUnsupported }
func (*namespace) close()                {}
