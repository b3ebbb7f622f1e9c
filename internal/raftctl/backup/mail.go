package backup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/wire/grainadmin"
)

// The durable grains of module cluster are stored in several groups, their partitions, which send
// each other messages ("mail"). If a message moved between the backups of two partitions, a restore
// would contain it twice, or not at all. So the partitions accept no mail while a backup fixes
// their states. They still serve calls.

const (
	// holdTime is how long the partitions pause their mail after one request. The pause thus ends
	// even if the backup is killed. A running backup renews it.
	holdTime = 30 * time.Second
	// holdRoundsMax limits how often holdMail polls the partitions, while it waits for the mail
	// that they accepted before the pause to be committed.
	holdRoundsMax = 50
)

// A mailHold is a pause of the messages between partitions.
type mailHold struct {
	p          *dial.Processes
	partitions []dial.GroupStatus
	// missing reports partitions that the processes lack, and err a failure to hold the others.
	missing, err error
	// settled and released have the results of the last command that began the pause, and of the
	// command that ended it, for each partition.
	settled, released []raft.Result
	stopRenewing      func()
}

// holdMail pauses the messages between those groups that are partitions of durable grains.
func holdMail(p *dial.Processes, groups []dial.GroupStatus) *mailHold {
	h := &mailHold{p: p}
	h.partitions, h.missing = dial.PartitionsIn(groups)
	var before []raft.Result
	h.settled, h.err = holdPartitions(p, h.partitions, holdTime)
	for round := 0; h.err == nil && round < holdRoundsMax; round++ {
		if haveSameTokens(before, h.settled) {
			break
		}
		before = h.settled
		h.settled, h.err = holdPartitions(p, h.partitions, holdTime)
	}
	h.stopRenewing = repeatEvery(holdTime/3, func() {
		_, _ = holdPartitions(p, h.partitions, holdTime) // release notices if mail has moved
	})
	return h
}

// release ends the pause. It returns an error if the backups that were taken during the pause may
// be inconsistent with each other.
func (h *mailHold) release() (err error) {
	h.stopRenewing()
	h.released, err = holdPartitions(h.p, h.partitions, 0)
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

// holdPartitions tells the partitions to accept no mail for the duration d. The data of each result
// is a token, which changes whenever that partition accepts mail.
func holdPartitions(
	p *dial.Processes, partitions []dial.GroupStatus, d time.Duration,
) ([]raft.Result, error) {
	results, errs := make([]raft.Result, len(partitions)), make([]error, len(partitions))
	parallel.Each(len(partitions), dial.GroupsAtOnce, func(k int) {
		client, release := p.Client(partitions[k].Name, partitions[k].Answering())
		defer release()
		command := fmt.Append(nil, grainadmin.HoldCommand, d.Milliseconds())
		result, err := client.Propose(client.Ctx, command)
		if results[k] = result; err != nil {
			errs[k] = fmt.Errorf("%s: %w", partitions[k].Name, err)
		}
	})
	return results, cmp.Or(errs...)
}
