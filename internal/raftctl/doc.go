// Package raftctl has the commands of cmd/raftctl. It is a package of its own so that the
// simulation can run them, and compare their exit codes with the facts. run.go lists the commands.
// Most are in the file of their name, and their form with --all in one such as statusall.go.
package raftctl
