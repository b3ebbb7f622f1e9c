package main

import (
	"os"
	"slices"
	"testing"
)

// The processes of hosts are those of this test program.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "-host") {
		main()
		return
	}
	m.Run()
}
