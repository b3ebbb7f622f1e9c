// Package hashicorp runs hashicorp/raft, with its store in memory, with raft-wal and with
// raft-boltdb.
package hashicorp
