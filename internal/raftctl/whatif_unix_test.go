//go:build unix

package raftctl

import (
	"syscall"
)

// breakDisks makes all writes to files fail in this process.
func breakDisks(d *drill) {
	var limit syscall.Rlimit
	must(d.T, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	must(d.T, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: limit.Max}))
	ctx := withDeadline(d.T)
	snapshotErr := d.members[1].Snapshot(ctx)
	if _, err := d.members[1].Propose(ctx, "without room"); err == nil || snapshotErr == nil {
		d.Errorf("got %v and %v, want errors", snapshotErr, err)
	}
	d.stop(1, 2, 3)
	must(d.T, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit))
	d.start(1, 2, 3)
	d.observe("snapshot failed")
	d.observe("the store has failed")
}
