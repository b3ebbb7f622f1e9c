package raftctl

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/grainadmin"
)

// The durable grains of module cluster are stored in several groups, their partitions, which send
// each other messages ("mail"). If a message moved between the backups of two partitions, a restore
// would contain it twice, or not at all. So the partitions accept no mail during a backup. They
// still serve calls.

var partitionName = regexp.MustCompile(`^(.+)\.durable\.\d+-of-(\d+)$`)

const (
	// holdTime is how long the partitions pause their mail after one request. The pause thus ends even
	// if the backup is killed. A running backup renews it.
	holdTime = 30 * time.Second
	// holdRoundsMax limits how often holdMail polls the partitions, while it waits for the mail that
	// they accepted before the pause to be committed.
	holdRoundsMax = 50
)

// holdMail pauses the messages between those groups that are partitions of durable grains. release
// ends the pause. It returns an error if the backups that were taken in between may be inconsistent
// with each other.
func (p *processes) holdMail(groups []surveyed) (release func() error) {
	partitions, missing := partitionsIn(groups)
	if len(partitions) == 0 {
		return func() error { return missing }
	}
	var before [][]byte
	received, err := p.hold(partitions, holdTime)
	for round := 0; err == nil && round < holdRoundsMax; round++ {
		if slices.EqualFunc(before, received, bytes.Equal) {
			break
		}
		before = received
		received, err = p.hold(partitions, holdTime)
	}
	ctx, stop := context.WithCancel(context.Background())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for async.Sleep(ctx, holdTime/3) == nil {
			_, _ = p.hold(partitions, holdTime) // release notices if mail has moved
		}
	}()
	return func() error {
		stop()
		<-stopped
		after, releaseErr := p.hold(partitions, 0)
		if err = errors.Join(missing, err, releaseErr); err == nil &&
			!slices.EqualFunc(received, after, bytes.Equal) {
			err = errors.New("messages have moved between them: run only one backup at a time")
		}
		if err != nil {
			return fmt.Errorf("the partitions of durable grains may not fit together: %w", err)
		}
		return nil
	}
}

// partitionsIn returns the groups that are partitions, and an error if some are missing.
func partitionsIn(groups []surveyed) (partitions []surveyed, missing error) {
	wanted, found := map[string]int{}, map[string]int{}
	for _, g := range groups {
		if parts := partitionName.FindStringSubmatch(g.name); parts != nil && g.err == nil {
			partitions = append(partitions, g)
			wanted[parts[1]], _ = strconv.Atoi(parts[2])
			found[parts[1]]++
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(found)) {
		if found[cluster] != wanted[cluster] {
			missing = errors.Join(missing, fmt.Errorf(
				"the processes have %d of the %d partitions of %q: name more of them in --at",
				found[cluster], wanted[cluster], cluster))
		}
	}
	return partitions, missing
}

// hold tells the partitions to accept no mail for the duration d. It returns a token from each
// partition, which changes whenever that partition accepts mail.
func (p *processes) hold(partitions []surveyed, d time.Duration) ([][]byte, error) {
	received, errs := make([][]byte, len(partitions)), make([]error, len(partitions))
	parallel.Each(len(partitions), groupsAtOnce, func(k int) {
		client, release := p.client(partitions[k].name, partitions[k].answering())
		defer release()
		command := fmt.Append(nil, grainadmin.HoldCommand, d.Milliseconds())
		result, err := client.Propose(client.ctx, command)
		if received[k] = result.Data; err != nil {
			errs[k] = fmt.Errorf("%s: %w", partitions[k].name, err)
		}
	})
	return received, cmp.Or(errs...)
}
