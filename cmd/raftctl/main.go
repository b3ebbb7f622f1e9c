// Command raftctl is for operators. It administers running groups, inspects and repairs the
// directory of a store, and bootstraps a group again after the loss of its quorum. It also creates
// certificates.
package main

import (
	"os"

	"example.com/raftactor/internal/raftctl"
)

func main() { os.Exit(raftctl.Run(raftctl.NewSystem, os.Args[1:], os.Stdout, os.Stderr)) }
