package raftctl

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/raftstatus"
	"example.com/raftactor/internal/verdict"
)

// incompleteInfix and a number follow the name of a directory until it has all backups.
const incompleteInfix = ".incomplete-"

// backUpAll makes a directory with a backup of each group, and a list of its contents. It gets its
// name only if it has all.
func (c *backupCommand) backUpAll(out *printer, p *processes) error {
	name := filepath.Clean(c.File)
	if name == "-" {
		return errors.New("--all needs the name of a new directory, not -")
	}
	if _, err := os.Lstat(name); err == nil {
		return fmt.Errorf("%s exists: choose a new directory", name)
	}
	deadline := time.Now().Add(p.Timeout)
	groups, err := p.survey(out)
	for slices.ContainsFunc(groups, surveyed.isElecting) && time.Now().Before(deadline) {
		time.Sleep(waitPause)
		groups, err = p.survey(out)
	}
	if err != nil {
		return err
	}
	p.warnOfUnlisted(out)
	warnOfDivergence(out, divergedNames(groups)...)
	ctx, stop := untilSignal()
	defer stop()
	dir, err := os.MkdirTemp(filepath.Dir(name), filepath.Base(name)+incompleteInfix)
	if err != nil {
		return err
	}
	list := newContents(groups)
	list.Unreached = p.unreached(groups)
	if err := list.write(dir); err != nil { // names the missing groups if this process is killed
		return errors.Join(err, os.RemoveAll(dir))
	}
	lines := make([]string, len(groups))
	failures := forEach(out, "backing up", groups, func(k int) (err error) {
		if ctx.Err() == nil {
			lines[k], err = p.backUp(ctx, groups[k], dir, &list.Groups[k])
		}
		return err
	})
	switch {
	case ctx.Err() != nil:
		return errors.Join(context.Cause(ctx), os.RemoveAll(dir))
	case failures == len(groups):
		return errors.Join(errors.New("the backup has failed for all groups"), os.RemoveAll(dir))
	}
	if err := list.write(dir); err != nil {
		return fmt.Errorf("writing the list of the backups in %s: %w", dir, err)
	}
	if failures > 0 {
		return fmt.Errorf("the backup has failed for %d of %s; %s has the others", failures,
			count(len(groups), "group"), dir)
	}
	if len(list.Unreached) > 0 {
		return fmt.Errorf("the backup lacks the groups at %s: start the process, or take it out "+
			"of --at; %s has the others", strings.Join(list.Unreached, ", "), dir)
	}
	if err := rename(dir, name); err != nil {
		return err
	}
	if !c.JSON {
		lines = []string{fmt.Sprintf("%s has backups of %s: those that are open in a process.",
			name, count(len(groups), "group"))}
	}
	for _, line := range lines {
		out.line("%s", line)
	}
	return nil
}

// divergedNames returns the groups in which a member reports a divergence.
func divergedNames(groups []surveyed) (names []string) {
	hasDiverged := func(s *raft.Status) bool { return raftstatus.Has(s, raft.Problem_DIVERGED) }
	for _, g := range groups {
		if g.err != nil {
			continue
		}
		if slices.ContainsFunc(slices.Collect(maps.Values(g.Answers)), hasDiverged) {
			names = append(names, g.name)
		}
	}
	return names
}

// backUp writes the backup of a group into a directory, completes its item of the list, and returns
// its line of JSON. An idle member does not know that its disk hangs, so a second one gets a
// chance if the first one sends nothing.
func (p *processes) backUp(
	ctx context.Context, g surveyed, dir string, listed *listedBackup,
) (string, error) {
	from, err := g.backupSource()
	if err != nil {
		return "", err
	}
	line, err := p.backUpFrom(ctx, g.name, from, dir, listed)
	if other := g.workingVoterBesides(from); errors.Is(err, errSentNothing) && other != nil {
		return p.backUpFrom(ctx, g.name, other, dir, listed)
	}
	return line, err
}

// backUpFrom is backUp with one member.
func (p *processes) backUpFrom(
	ctx context.Context, name string, from *raft.Status, dir string, listed *listedBackup,
) (string, error) {
	client, release := p.client(name, []string{from.Address})
	defer release()
	var index raft.Index
	member, sum := client.member(from.Address, from.Id), sha256.New()
	write := func(ctx context.Context, w io.Writer) (err error) {
		index, err = client.backUp(ctx, member, io.MultiWriter(w, sum))
		return err
	}
	if err := createFile(ctx, filepath.Join(dir, listed.File), write); err != nil {
		return "", err
	}
	listed.Index, listed.SHA256 = index, hex.EncodeToString(sum.Sum(nil))
	return fmt.Sprintf(`{"group":%q,"member":%d,"index":%d}`, name, from.Id, index), nil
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
	for _, id := range slices.Sorted(maps.Keys(g.Errors)) { // a better cause than "no leader"
		if reason, hasFailed := verdict.FailureOf(g.Errors[id]); hasFailed {
			return nil, fmt.Errorf("no leader, and member %d has failed: %s", id, reason)
		}
	}
	return nil, err
}

// workingVoterBesides returns the status of another voter that has answered and works, or nil.
func (g surveyed) workingVoterBesides(first *raft.Status) *raft.Status {
	for _, m := range raftstatus.Voters(g.Best) {
		if s := g.Answers[m.Id]; s != nil && s != first && g.FaultOf(m) == raftstatus.NoFault {
			return s
		}
	}
	return nil
}
