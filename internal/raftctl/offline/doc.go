// Package offline implements the commands of raftctl that work on the directory of a store: wal,
// recover and "groups stored". It plans, asks for --yes and explains the next steps. Packages
// persist and rescue change the files.
//
// Only recover connects to processes, to ask whether the group still works (stillworks.go).
package offline
