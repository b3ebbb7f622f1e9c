package raftctl

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/wire/grainadmin"
)

// The durable grains of module cluster are stored in several groups, their partitions, which send
// each other messages ("mail"). If a message moved between the backups of two partitions, a restore
// would contain it twice, or not at all. So the partitions accept no mail while a backup fixes
// their states. They still serve calls.

var partitionName = regexp.MustCompile(`^(.+)\.durable\.\d+-of-(\d+)$`)

const (
	// holdTime is how long the partitions pause their mail after one request. The pause thus ends even
	// if the backup is killed. A running backup renews it.
	holdTime = 30 * time.Second
	// holdRoundsMax limits how often holdMail polls the partitions, while it waits for the mail that
	// they accepted before the pause to be committed.
	holdRoundsMax = 50
)

// A mailHold is a pause of the messages between partitions.
type mailHold struct {
	p          *processes
	partitions []surveyed
	// missing reports partitions that the processes lack, and err a failure to hold the others.
	missing, err error
	// settled and released have the results of the last command that began the pause, and of the
	// command that ended it, for each partition.
	settled, released []raft.Result
	stopRenewing      func()
}

// holdMail pauses the messages between those groups that are partitions of durable grains.
func (p *processes) holdMail(groups []surveyed) *mailHold {
	h := &mailHold{p: p}
	h.partitions, h.missing = partitionsIn(groups)
	var before []raft.Result
	h.settled, h.err = p.hold(h.partitions, holdTime)
	for round := 0; h.err == nil && round < holdRoundsMax; round++ {
		if haveSameTokens(before, h.settled) {
			break
		}
		before = h.settled
		h.settled, h.err = p.hold(h.partitions, holdTime)
	}
	h.stopRenewing = repeatEvery(holdTime/3, func() {
		_, _ = p.hold(h.partitions, holdTime) // release notices if mail has moved
	})
	return h
}

// release ends the pause. It returns an error if the backups that were taken during the pause may
// be inconsistent with each other.
func (h *mailHold) release() (err error) {
	h.stopRenewing()
	h.released, err = h.p.hold(h.partitions, 0)
	if err = errors.Join(h.missing, h.err, err); err == nil &&
		!haveSameTokens(h.settled, h.released) {
		err = errors.New("messages have moved between them: run only one backup at a time")
	}
	if err != nil {
		return fmt.Errorf("the partitions of durable grains may not fit together: %w", err)
	}
	return nil
}

// covers reports whether an index of partition k lies within the released pause.
func (h *mailHold) covers(k int, index raft.Index) bool {
	return h.settled[k].Index <= index && index < h.released[k].Index
}

func haveSameTokens(a, b []raft.Result) bool {
	return slices.EqualFunc(a, b, func(a, b raft.Result) bool {
		return bytes.Equal(a.Data, b.Data)
	})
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

// hold tells the partitions to accept no mail for the duration d. The data of each result is a
// token, which changes whenever that partition accepts mail.
func (p *processes) hold(partitions []surveyed, d time.Duration) ([]raft.Result, error) {
	results, errs := make([]raft.Result, len(partitions)), make([]error, len(partitions))
	parallel.Each(len(partitions), groupsAtOnce, func(k int) {
		client, release := p.client(partitions[k].name, partitions[k].answering())
		defer release()
		command := fmt.Append(nil, grainadmin.HoldCommand, d.Milliseconds())
		result, err := client.Propose(client.ctx, command)
		if results[k] = result; err != nil {
			errs[k] = fmt.Errorf("%s: %w", partitions[k].name, err)
		}
	})
	return results, cmp.Or(errs...)
}
