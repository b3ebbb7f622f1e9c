// Package raftctl has the commands of cmd/raftctl. It is a package of its own so that the
// simulation can run them, and compare their exit codes with the facts. Each command is in the file
// of its name.
package raftctl
