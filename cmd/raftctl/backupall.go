package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
)

// backupSuffix follows the name of the group in a directory of backups.
const backupSuffix = ".backup"

// backUpAll makes a directory with a backup of each group. It gets its name only if it has all.
func (c *backupCommand) backUpAll(out *printer, p *processes) error {
	name := filepath.Clean(c.File)
	if name == "-" {
		return errors.New("--all needs the name of a new directory, not -")
	}
	if _, err := os.Lstat(name); err == nil {
		return fmt.Errorf("%s exists: choose a new directory", name)
	}
	groups, err := p.survey(out)
	if err != nil {
		return err
	}
	p.warnOfUnlisted(out)
	ctx, stop := untilSignal()
	defer stop()
	dir, err := os.MkdirTemp(filepath.Dir(name), filepath.Base(name)+".incomplete-")
	if err != nil {
		return err
	}
	lines := make([]string, len(groups))
	failures := forEach(out, "backing up", groups, func(k int) (err error) {
		if ctx.Err() == nil {
			lines[k], err = p.backUp(ctx, groups[k], dir)
		}
		return err
	})
	switch {
	case ctx.Err() != nil:
		return errors.Join(context.Cause(ctx), os.RemoveAll(dir))
	case failures == len(groups):
		return errors.Join(errors.New("the backup has failed for all groups"), os.RemoveAll(dir))
	case failures > 0:
		return fmt.Errorf("the backup has failed for %d of %s; %s has the others", failures,
			count(len(groups), "group"), dir)
	}
	if err := rename(dir, name); err != nil {
		return err
	}
	if !c.JSON {
		lines = []string{fmt.Sprintf("%s has backups of %s", name, count(len(groups), "group"))}
	}
	for _, line := range lines {
		out.line("%s", line)
	}
	return nil
}

// backUp writes the backup of a group into a directory, and returns its line of JSON.
func (p *processes) backUp(ctx context.Context, g surveyed, dir string) (string, error) {
	from, err := g.backupSource()
	if err != nil {
		return "", err
	}
	client, release := p.client(g.name, []string{from.Address})
	defer release()
	var index raft.Index
	write := func(ctx context.Context, w io.Writer) (err error) {
		index, err = client.backUp(ctx, client.member(from.Address, from.Id), w)
		return err
	}
	err = createFile(ctx, filepath.Join(dir, g.name+backupSuffix), write)
	return fmt.Sprintf(`{"group":%q,"member":%d,"index":%d}`, g.name, from.Id, index), err
}

// backupSource returns the leader, so that the work is spread as the leaders are, or else another
// member that can make a backup.
func (g surveyed) backupSource() (from *raft.Status, err error) {
	if g.Leader != nil {
		return g.Leader, nil
	}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		unfit := verdict.CheckBackup(g.Answers[id])
		if unfit == nil {
			return g.Answers[id], nil
		}
		err = cmp.Or(err, unfit)
	}
	return nil, err
}
