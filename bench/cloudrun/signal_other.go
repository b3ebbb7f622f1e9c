//go:build !linux

package main

import "os"

// signalGroup is never called, because the model needs Linux.
func signalGroup(os.Signal) {}
