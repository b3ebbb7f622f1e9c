package download

import (
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/dial"
)

// AwaitSources returns the members in --at that can make a backup. It waits for an election.
func AwaitSources(c *dial.GroupClient) ([]group.BackupSource, error) {
	sources, err := readySources(c)
	for isElecting := true; err != nil && isElecting; {
		g, failed := c.Statuses(c.Ctx)
		if failed != nil {
			break
		}
		isElecting = g.IsElecting()
		if isElecting {
			time.Sleep(dial.WaitPause)
		}
		// Keep the previous error if the timeout has expired: it explains more than the timeout
		// does.
		if found, next := readySources(c); next == nil || c.Ctx.Err() == nil {
			sources, err = found, next
		}
	}
	return sources, err
}

// readySources returns the members in --at that can make a backup now, or the errors of all.
func readySources(c *dial.GroupClient) (sources []group.BackupSource, _ error) {
	var failures []error
	for _, r := range c.Survey().Each(c.Ctx, group.MembersAt(c.Group, c.At...)) {
		err := r.Err
		if err == nil {
			err = verdict.CheckBackup(r.Status)
		}
		if raftstatus.IsOutvoted(r.Status) {
			err = fmt.Errorf("member %d is outvoted, and serves no reads or backups: ask another "+
				"one, or run raftctl snapshot at it, and raftctl show with its directory",
				r.Status.Id)
		}
		if err != nil {
			failures = append(failures, err)
			continue
		}
		member := c.Member(r.Member.Address, r.Status.Id)
		sources = append(sources, group.BackupSource{Member: member, Status: r.Status})
	}
	if len(sources) == 0 {
		return nil, errors.Join(failures...)
	}
	return sources, nil
}
