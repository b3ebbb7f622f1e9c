// Package backup implements the commands backup, verify and restore of raftctl.
//
// A backup of all groups needs a list of its groups, or a lost file would go unnoticed
// (contents.go). The list is a file beside the backups, and not part of them. Each backup thus
// stays usable alone. The list also names the groups that exist, but were not open (missing.go).
// --keep expires the last backup of a group only on proof of its deletion, because a group that is
// absent may be closed or unreachable (rotation.go).
//
// The backups of the partitions of durable grains must fit together. mail.go and partitions.go
// pause the messages between them, and /cluster/internal/durable/store/table.go is the partition's
// side of that pause.
package backup
