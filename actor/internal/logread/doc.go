// Package logread reads entries from a storage, so that the raft actor does not wait for the disk.
package logread
