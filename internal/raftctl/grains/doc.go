// Package grains implements the commands of raftctl that inspect and repair durable grains. They
// send the requests of package grainadmin to the leader of each partition.
package grains
