//go:build !unix

package raftctl

func breakDisks(d *drill) { d.Skip("this system cannot limit the size of files") }
