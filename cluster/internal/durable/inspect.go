package durable

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/prototext"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/raftctl/grainadmin"
)

// raftctl reads the rows of a partition, and runs no code of a grain. So it also sees a grain that
// cannot start. The host's lock is held in all its methods of this file.

// A report takes no further row when it has reportRows, or when the search has passed searchedRows
// or decoded pageBytes. So it holds the host's lock only briefly.
const reportRows, searchedRows = 128, 16 << 10

// Inspect implements [grainadmin.Server].
func (s *Service) Inspect(group string, i grainadmin.Inspection) (grainadmin.Report, error) {
	if i.Limit <= 0 || i.Limit > reportRows {
		i.Limit = reportRows
	}
	return s.operate(group, func(h *host) (grainadmin.Report, error) { return h.inspect(i) })
}

// operate calls a function with the lock of a group's host, and waits until all that the function
// has seen or written is committed.
func (s *Service) operate(
	group string, f func(*host) (grainadmin.Report, error),
) (grainadmin.Report, error) {
	var h *host
	for k := range s.slots {
		if s.GroupName(k, len(s.slots)) == group {
			h = s.hostOf(k)
		}
	}
	if h == nil {
		return grainadmin.Report{}, raft.ErrNotLeader
	}
	committed := make(chan struct{})
	h.mu.Lock()
	report, err := f(h)
	h.draft.afterCommit(func() { close(committed) })
	h.mu.Unlock()
	select {
	case <-committed:
		return report, err
	case <-h.running.Done():
		return report, fmt.Errorf("%w: %w", raft.ErrUnknown, raft.ErrNotLeader)
	}
}

var errUnknownRequest = errors.New("the leader does not know this request: upgrade its program")

func (h *host) inspect(i grainadmin.Inspection) (grainadmin.Report, error) {
	grain := name{i.Kind, *cmp.Or(i.Identity, new(string))}
	if err := errors.Join(checkName("kind", grain.kind),
		checkName("identity", grain.identity)); err != nil {
		return grainadmin.Report{}, err
	}
	switch i.Subject {
	case grainadmin.Grains:
		return h.inspectKind(i), nil
	case grainadmin.BrokenGrains:
		return h.inspectBroken(i), nil
	case grainadmin.State:
		return h.inspectGrain(grain)
	case grainadmin.Messages:
		return h.inspectQueue(i), nil
	case grainadmin.OneMessage:
		_, report, err := h.findLetter(i.ID)
		return report, err
	}
	return grainadmin.Report{}, errUnknownRequest
}

func (h *host) inspectKind(i grainadmin.Inspection) (r grainadmin.Report) {
	page := h.page(&wire.List{Kind: i.Kind, From: i.From}, i.Limit)
	for _, identity := range page.Identities {
		r.Grains = append(r.Grains, h.describeGrain(name{i.Kind, identity}, ""))
	}
	r.Next = page.Next
	return r
}

func (h *host) inspectBroken(i grainadmin.Inspection) (r grainadmin.Report) {
	problems := h.grainProblems()
	for _, key := range slices.Sorted(maps.Keys(problems)) {
		if len(r.Grains) == i.Limit {
			r.Next = []byte(key)
			break
		}
		if key >= string(i.From) {
			r.Grains = append(r.Grains, h.describeGrain(nameIn(key), problems[key]))
		}
	}
	return r
}

// grainProblems returns the problem of each broken grain, by the key of its name.
func (h *host) grainProblems() map[string]string {
	problems := map[string]string{}
	for n, start := range h.failedStarts {
		problems[n.key()] = "it fails to start: " + start.cause
	}
	for _, t := range h.turns {
		if age := time.Since(t.began); age > h.service.Patience {
			problems[t.grain.key()] = fmt.Sprint("its turn has run for ", age.Round(time.Second))
		}
	}
	return problems
}

func (h *host) inspectGrain(n name) (grainadmin.Report, error) {
	g := h.describeGrain(n, h.grainProblems()[n.key()])
	g.Stored = []byte(h.draft.get(stateRow + n.key()))
	reminder, _ := h.draft.first(reminderRow+n.key(), "")
	if g.StateBytes == 0 && g.Problem == "" && reminder == "" && h.grains[n] == nil &&
		!h.hasFailingLetter(n) {
		return grainadmin.Report{}, fmt.Errorf("the grain %q of kind %q has no state, reminder "+
			"or message: see raftctl grains list", shorten(n.identity), shorten(n.kind))
	}
	return grainadmin.Report{Grains: []grainadmin.Grain{g}}, nil
}

func (h *host) hasFailingLetter(n name) (isFound bool) {
	h.draft.scan(failureRow, "", func(_, key string) bool {
		to, _ := addressIn(key)
		isFound = to == n
		return !isFound
	})
	return isFound
}

func (h *host) describeGrain(n name, problem string) grainadmin.Grain {
	return grainadmin.Grain{
		Kind: n.kind, Identity: n.identity, StateBytes: len(h.draft.get(stateRow + n.key())),
		Problem: problem,
	}
}

func (h *host) inspectQueue(i grainadmin.Inspection) (r grainadmin.Report) {
	now, ages, searched, decodedBytes := h.clock.now(), h.turnAges(), 0, 0
	h.draft.scan(queueRow, string(i.From), func(key, row string) bool {
		if len(r.Messages) == i.Limit || searched == searchedRows || decodedBytes >= pageBytes {
			r.Next = []byte(key)
			return false
		}
		searched++
		to, _ := addressIn(key)
		if i.Kind != "" && to.kind != i.Kind || i.Identity != nil && to.identity != *i.Identity {
			return true
		}
		decodedBytes += len(row)
		letter := h.letterAt(key)
		isFailing := letter.Failure != nil || ages[key] > h.service.Patience
		if isFailing || !i.OnlyFailing && (dueTimeIn(key) <= now || i.Identity != nil) {
			r.Messages = append(r.Messages, h.describeLetter(key, letter, ages[key]))
		}
		return true
	})
	return r
}

// turnAges returns the ages of the running turns, by the keys of their letters.
func (h *host) turnAges() map[string]time.Duration {
	ages := map[string]time.Duration{}
	for _, t := range h.turns {
		ages[t.key] = time.Since(t.began)
	}
	return ages
}

func (h *host) describeLetter(key string, l *wire.Letter, age time.Duration) grainadmin.Message {
	m := grainadmin.Message{
		ID: h.placeID(key), Kind: l.Kind, Identity: l.Identity, Reminder: l.Reminder,
		Type: string(messageIn(l).MessageName()), Due: time.Unix(0, int64(dueTimeIn(key))).UTC(),
		PeriodMs: time.Duration(periodicIn(l).GetPeriod()).Milliseconds(),
		Failures: l.Failure.GetCount(), Cause: causeOf(l), RunningMs: age.Milliseconds(),
	}
	if l.Failure != nil {
		m.ID = failureID(h.partition, l.Failure.Number)
	}
	if message, err := messageIn(l).UnmarshalNew(); err == nil {
		m.Text = shorten(prototext.MarshalOptions{}.Format(message))
	}
	return m
}

// placeID identifies a letter by its place in the queue, because only a failing one has a number.
func (h *host) placeID(key string) string {
	return fmt.Sprintf("%s-%08x", failureID(h.partition, dueTimeIn(key)),
		crc32.ChecksumIEEE([]byte(key)))
}

// findLetter returns the key of the letter with a placeID or a failureID, and its description.
func (h *host) findLetter(id string) (key string, r grainadmin.Report, err error) {
	_, rest, _ := strings.Cut(id, "-")
	digits, _, _ := strings.Cut(rest, "-")
	n, _ := strconv.ParseUint(digits, 36, 64) // a wrong ID equals none below
	var keys []string
	if id == failureID(h.partition, n) {
		keys = append(keys, h.draft.get(failureRow+number(n)))
	}
	h.draft.scan(queueRow+number(n), "", func(key, _ string) bool {
		if h.placeID(key) == id {
			keys = append(keys, key)
		}
		return true
	})
	if len(keys) != 1 || keys[0] == "" {
		return "", r, fmt.Errorf("the ID %.80q identifies no message: it may have run, failed or "+
			"been dropped since, so list the messages again", id)
	}
	key = keys[0]
	r.Messages = append(r.Messages, h.describeLetter(key, h.letterAt(key), h.turnAges()[key]))
	return key, r, nil
}
