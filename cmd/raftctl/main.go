// Command raftctl is for operators. It looks at the directory of a store, repairs it, and founds a
// group again after a majority was lost. It also makes certificates.
package main

import (
	"os"

	"example.com/raftactor/internal/raftctl"
)

func main() { os.Exit(raftctl.Run(raftctl.NewSystem, os.Args[1:], os.Stdout, os.Stderr)) }
