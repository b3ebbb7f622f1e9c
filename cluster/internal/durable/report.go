package durable

import (
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
)

// These constants keep a report small, because every process in the cluster receives it.
const failuresMax, stuckMax, orphanedMax = 10, 3, 3

// A partition reports a backlog when its waiting messages reach this age or this total size.
const backlogAge, backlogBytes = time.Minute, 16 << 20

// A Report contains what an operator needs to know about a partition. It does not change unless
// something new happens.
type Report struct {
	Route Route
	// Failures are the oldest of the messages and reminders whose last turn was discarded.
	Failures        []Failure `json:",omitzero"`
	HasMoreFailures bool      `json:",omitzero"`
	Problems        []string  `json:",omitzero"`
}

// A Failure describes a message or reminder that is being retried. Its texts may be truncated.
type Failure struct{ ID, Kind, Identity, Type, Reminder, Cause string }

// Equal reports whether two reports are the same.
func (r Report) Equal(other Report) bool {
	return r.Route == other.Route && slices.Equal(r.Failures, other.Failures) &&
		r.HasMoreFailures == other.HasMoreFailures && slices.Equal(r.Problems, other.Problems)
}

// Report returns the report of a partition that this process leads.
func (s *Service) Report(partition int) (r Report, isLeader bool) {
	pl := s.leaderOf(partition)
	if pl == nil {
		return Report{}, false
	}
	pl.mu.Lock()
	defer pl.mu.Unlock()
	r.Route = Route{s.system.Address(), pl.epoch}
	for _, key := range pl.pending.Failures() {
		if r.HasMoreFailures = len(r.Failures) == failuresMax; r.HasMoreFailures {
			break
		}
		r.Failures = append(r.Failures, pl.failureAt(key))
	}
	r.Problems = slices.Concat(s.unfitKinds(), pl.orphanedKinds(), pl.startProblems(),
		pl.stuckGrains(), pl.fullOutboxes(), pl.backlogs(), pl.shortages())
	return r, true
}

func (pl *partitionLeader) failureAt(key store.LetterKey) Failure {
	l := pl.pending.Letter(key)
	return Failure{
		ID:       failureID(pl.partition, l.Failure.Number),
		Kind:     l.Kind,
		Identity: shorten(l.Identity),
		Type:     string(messageIn(l).MessageName()),
		Reminder: shorten(l.Reminder),
		Cause:    causeOf(l),
	}
}

// unfitKinds returns the kinds of this process whose states cannot be saved, or have a flaw.
func (s *Service) unfitKinds() (problems []string) {
	for _, name := range s.Kinds {
		if err := s.kinds[name].unfitState.Load(); err != nil {
			problems = append(problems,
				fmt.Sprintf("the grains of the durable kind %q cannot start: %s", name,
					textOf(*err)))
		}
		if flaw := s.kinds[name].flaw.Load(); flaw != nil {
			problems = append(problems,
				fmt.Sprintf("the grains of the durable kind %q do not restore their states exactly: %s",
					name, textOf(*flaw)))
		}
	}
	return problems
}

// orphanedKinds returns the kinds that have stored grains, but are durable in no process. After a
// kind is renamed, its grains are empty under the new name, and nothing else would show that. A
// process that is down still counts with its kinds, so a restart causes no problem.
func (pl *partitionLeader) orphanedKinds() (problems []string) {
	for _, kind := range pl.pending.Kinds() {
		if !pl.service.HasKind(kind) && len(problems) < orphanedMax {
			problems = append(problems, fmt.Sprintf("there are stored grains of the kind %q, which "+
				"no process has in Options.Durable: deploy the kind again under that name; if "+
				"you have retired it, find its grains with \"raftctl grains list\", and remove "+
				"them with \"raftctl grains delete\"", shorten(kind)))
		}
	}
	return problems
}

func (pl *partitionLeader) stuckGrains() (problems []string) {
	patience := pl.service.Patience
	for _, t := range pl.turns {
		if time.Since(t.began) > patience {
			problems = append(problems, fmt.Sprintf(
				"the durable grain %q of kind %q has been in one message for more than %v",
				shorten(t.grain.Identity), t.grain.Kind, patience))
		}
	}
	slices.Sort(problems)
	return problems[:min(len(problems), stuckMax)]
}

func (pl *partitionLeader) fullOutboxes() (problems []string) {
	for to, box := range pl.outboxes {
		if box.bytes >= outboxBytesMax {
			problems = append(problems, fmt.Sprintf("partition %d has %d MiB of messages for "+
				"partition %d, so Tell fails", pl.partition, outboxBytesMax>>20, to))
		}
	}
	return problems
}

// backlogs reports a problem if letters arrive faster than their grains handle them.
func (pl *partitionLeader) backlogs() []string {
	key := pl.pending.FirstLetter()
	var excess string
	switch {
	case pl.table.Counts().QueuedBytes >= backlogBytes:
		excess = fmt.Sprintf("more than %d MiB of messages wait", backlogBytes>>20)
	case key != "" && pl.ageOf(key.Due()) >= backlogAge && pl.pending.Letter(key).Failure == nil:
		excess = "messages or reminders have waited for more than a minute"
	default:
		return nil
	}
	advice := "send fewer, or divide the work among more grains"
	if pl.service.isolation.isActive() || isSuspect(pl.pending.Letter(key)) {
		advice = "after a crash, the messages that it has interrupted run one at a time, to find " +
			"out whether one has caused it; this ends by itself"
	}
	return []string{fmt.Sprintf("%s in partition %d, the oldest for a grain of kind %q: %s",
		excess, pl.partition, key.Grain().Kind, advice)}
}
