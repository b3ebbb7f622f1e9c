package backup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/download"
	"example.com/raftactor/internal/raftctl/print"
)

// Copying the partitions of durable grains may take minutes, and their mail would pile up
// meanwhile. But the mail has to wait only until each partition has fixed the state that it will
// send. So a backup first tries this order: hold the mail, begin a snapshot in each partition,
// release the mail, and copy exactly those snapshots.
//
// A snapshot that began after the release would not fit the others, so this order cannot turn to a
// different member. After any failure, the backup starts again, and holds the mail while it copies.

// begunMax limits the snapshots that begin at once, because each takes a descriptor and, with
// compression, about 1 MiB.
const begunMax = 64

// A begunBackup is the snapshot that a member has begun for the backup of one partition.
type begunBackup struct {
	// position is the partition's index in pendingBackup.groups.
	position int
	source   group.BackupSource
	// index is zero if no snapshot has begun.
	index raft.Index
	// isCopying is true once the snapshot no longer waits for its turn.
	isCopying atomic.Bool
}

// copyPartitions backs up all partitions with a short pause of their mail, and reports whether it
// has succeeded. Otherwise it leaves no file.
func (b *pendingBackup) copyPartitions(
	ctx context.Context, out *print.Printer, p *dial.Processes,
) bool {
	partitions, missing := dial.PartitionsIn(b.groups)
	if missing != nil || len(partitions) == 0 || len(partitions) > begunMax {
		return false
	}
	attempt, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	begun, err := b.beginSnapshots(ctx, p, partitions)
	if err != nil {
		fail(err)
	}
	defer keepSnapshots(p, begun)()
	step := out.Progress("backing up the partitions", len(begun))
	parallel.Each(len(begun), dial.GroupsAtOnce, func(k int) {
		if err := b.copyBegun(attempt, p, begun[k], len(begun)); err != nil {
			fail(fmt.Errorf("%s: %w", partitions[k].Name, err))
		} else {
			step()
		}
	})
	if attempt.Err() == nil || ctx.Err() != nil {
		return ctx.Err() == nil
	}
	out.Note("%v; starting again, with a pause of Tell until the end", context.Cause(attempt))
	parallel.Each(len(begun), len(begun), func(k int) {
		b.discardBegun(ctx, p, begun[k], len(begun))
	})
	return false
}

// beginSnapshots begins a snapshot of each partition while the mail is held. It returns an error
// unless all have begun, and fit together.
func (b *pendingBackup) beginSnapshots(
	ctx context.Context, p *dial.Processes, partitions []dial.GroupStatus,
) ([]*begunBackup, error) {
	begun, errs := make([]*begunBackup, len(partitions)), make([]error, len(partitions))
	hold := holdMail(p, partitions)
	parallel.Each(len(begun), dial.GroupsAtOnce, func(k int) {
		g := partitions[k]
		isSame := func(other dial.GroupStatus) bool { return other.Name == g.Name }
		begun[k] = &begunBackup{position: slices.IndexFunc(b.groups, isSame)}
		if hold.err == nil {
			errs[k] = begun[k].begin(ctx, p, g)
		}
	})
	err := cmp.Or(hold.release(), cmp.Or(errs...))
	for k, one := range begun {
		if err == nil && !hold.covers(k, one.index) {
			err = fmt.Errorf("%s: the snapshot began outside the pause", partitions[k].Name)
		}
	}
	return begun, err
}

func (one *begunBackup) begin(ctx context.Context, p *dial.Processes, g dial.GroupStatus) error {
	sources, err := sourcesOf(g)
	if err != nil {
		return fmt.Errorf("%s: %w", g.Name, err)
	}
	one.source = group.BestBackupSource(sources)
	member := one.source.Member
	c, release := p.Client(g.Name, []string{member.Address})
	defer release()
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	if one.index, err = (*client.Client)(c.Client).BeginSnapshot(ctx, member); err != nil {
		return fmt.Errorf("%s: %s has begun no snapshot: %w", g.Name, member.Address, err)
	}
	return nil
}

// copyBegun writes the backup of one of count partitions.
func (b *pendingBackup) copyBegun(
	ctx context.Context, p *dial.Processes, one *begunBackup, count int,
) (err error) {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	one.isCopying.Store(true)
	listed, member := &b.list.Groups[one.position], one.source.Member
	c, release := p.Client(b.groups[one.position].Name, []string{member.Address})
	defer release()
	c.Timeout = sharedTimeout(c.Timeout, count)
	file := filepath.Join(b.dir, listed.File)
	listed.Index, listed.SHA256, err = writeBackupFile(ctx, c, member, one.index, file)
	b.backups[one.position].Source = one.source.Status
	return err
}

// sharedTimeout returns the timeout for each of count snapshots. They share the volumes, so each
// takes longer than it would among dial.GroupsAtOnce.
func sharedTimeout(timeout time.Duration, count int) time.Duration {
	return timeout * time.Duration((count+dial.GroupsAtOnce-1)/dial.GroupsAtOnce)
}

// discardBegun removes the backup of a partition. It also waits until the snapshot is written,
// because the next attempt would otherwise wait for that while it holds the mail.
func (b *pendingBackup) discardBegun(
	ctx context.Context, p *dial.Processes, one *begunBackup, count int,
) {
	listed, member := &b.list.Groups[one.position], one.source.Member
	listed.Index, listed.SHA256, b.backups[one.position].Source = 0, "", nil
	_ = os.Remove(filepath.Join(b.dir, listed.File)) // the next attempt reports a remaining file
	if one.index == 0 {
		return
	}
	c, release := p.Client(b.groups[one.position].Name, []string{member.Address})
	defer release()
	ctx, cancel := context.WithTimeout(ctx, sharedTimeout(c.Timeout, count))
	defer cancel()
	_, state, err := download.OpenSnapshot(ctx, c, member, one.index, download.AsStored)
	if err == nil {
		state.Close()
	}
}

// keepSnapshots makes the members keep the snapshots that wait for their turn, until stop.
func keepSnapshots(p *dial.Processes, begun []*begunBackup) (stop func()) {
	return repeatEvery(client.KeepInterval, func() {
		for _, one := range begun {
			if one.index != 0 && !one.isCopying.Load() {
				client.KeepSnapshot(p.System, one.source.Member, one.index)
			}
		}
	})
}

// repeatEvery calls f after each interval. stop waits for a call in progress.
func repeatEvery(interval time.Duration, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var repeating sync.WaitGroup
	repeating.Go(func() {
		for retry.Sleep(ctx, interval) == nil {
			f()
		}
	})
	return func() {
		cancel()
		repeating.Wait()
	}
}
