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
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/wire/grainadmin"
)

// raftctl inspects grains by reading the partition's rows. No grain code runs, so this works even
// for a grain that cannot start. All of the leader's methods in this file need its lock.

// A report ends after reportRows results, or when the search has visited searchedRows rows or
// decoded pageBytes. This keeps the time under the leader's lock short.
const reportRows, searchedRows = 128, 16 << 10

// Inspect implements [grainadmin.Server].
func (s *Service) Inspect(group string, i grainadmin.Inspection) (grainadmin.Report, error) {
	if i.Limit <= 0 || i.Limit > reportRows {
		i.Limit = reportRows
	}
	return s.operate(group, func(
		pl *partitionLeader, state *store.State,
	) (grainadmin.Report, error) {
		return pl.inspect(i, state)
	})
}

// operate calls f with the lock of a group's leader held, and waits until everything that f has
// read or written is committed. If f's report is about one grain, f may set its State argument.
// operate then reads that state without the lock, and adds it to the report.
func (s *Service) operate(
	group string, f func(*partitionLeader, *store.State) (grainadmin.Report, error),
) (grainadmin.Report, error) {
	var pl *partitionLeader
	for k := range s.slots {
		if s.GroupName(k, len(s.slots)) == group {
			pl = s.leaderOf(k)
		}
	}
	if pl == nil {
		return grainadmin.Report{}, raft.ErrNotLeader
	}
	committed := make(chan struct{})
	var selected store.State
	pl.mu.Lock()
	report, err := f(pl, &selected)
	pl.pending.AfterCommit(func() { close(committed) })
	pl.mu.Unlock()
	state, readErr := selected.Read()
	if err = cmp.Or(err, readErr); state != "" && err == nil {
		report.Grains[0].Stored = []byte(state)
	}
	select {
	case <-committed:
		return report, err
	case <-pl.running.Done():
		return report, fmt.Errorf("%w: %w", raft.ErrUnknown, raft.ErrNotLeader)
	}
}

var errUnknownRequest = errors.New("the leader does not know this request: upgrade its program")

func (pl *partitionLeader) inspect(
	i grainadmin.Inspection, state *store.State,
) (grainadmin.Report, error) {
	grain := store.Name{Kind: i.Kind, Identity: *cmp.Or(i.Identity, new(string))}
	if err := errors.Join(checkName("kind", grain.Kind),
		checkName("identity", grain.Identity)); err != nil {
		return grainadmin.Report{}, err
	}
	switch i.Subject {
	case grainadmin.Grains:
		return pl.inspectKind(i), nil
	case grainadmin.BrokenGrains:
		return pl.inspectBroken(i), nil
	case grainadmin.State:
		*state = pl.pending.State(grain.StateKey())
		return pl.inspectGrain(grain)
	case grainadmin.Messages:
		return pl.inspectQueue(i), nil
	case grainadmin.OneMessage:
		_, report, err := pl.findLetter(i.ID)
		return report, err
	}
	return grainadmin.Report{}, errUnknownRequest
}

func (pl *partitionLeader) inspectKind(i grainadmin.Inspection) (r grainadmin.Report) {
	page := pl.page(&wire.List{Kind: i.Kind, From: i.From}, i.Limit)
	for _, identity := range page.Identities {
		n := store.Name{Kind: i.Kind, Identity: identity}
		r.Grains = append(r.Grains, pl.describeGrain(n, ""))
	}
	r.Next = page.Next
	return r
}

func (pl *partitionLeader) inspectBroken(i grainadmin.Inspection) (r grainadmin.Report) {
	problems := pl.grainProblems()
	byKey := func(a, b store.Name) int { return strings.Compare(a.Key(), b.Key()) }
	for _, n := range slices.SortedFunc(maps.Keys(problems), byKey) {
		key := n.Key()
		if len(r.Grains) == i.Limit {
			r.Next = []byte(key)
			break
		}
		if key >= string(i.From) {
			r.Grains = append(r.Grains, pl.describeGrain(n, problems[n]))
		}
	}
	return r
}

// grainProblems returns the problem of each broken grain.
func (pl *partitionLeader) grainProblems() map[store.Name]string {
	problems := map[store.Name]string{}
	for n, start := range pl.failedStarts {
		problems[n] = "it fails to start: " + start.cause
	}
	for _, t := range pl.turns {
		if age := time.Since(t.began); age > pl.service.Patience {
			problems[t.grain.Name] = fmt.Sprint("its turn has run for ", age.Round(time.Second))
		}
	}
	return problems
}

func (pl *partitionLeader) inspectGrain(n store.Name) (grainadmin.Report, error) {
	g := pl.describeGrain(n, pl.grainProblems()[n])
	if g.StateBytes == 0 && g.Problem == "" && !pl.pending.HasReminders(n) && pl.grains[n] == nil &&
		!pl.hasFailingLetter(n) {
		return grainadmin.Report{}, fmt.Errorf("the grain %q of kind %q has no state, reminder "+
			"or message: see raftctl grains list", shorten(n.Identity), shorten(n.Kind))
	}
	return grainadmin.Report{Grains: []grainadmin.Grain{g}}, nil
}

func (pl *partitionLeader) hasFailingLetter(n store.Name) bool {
	for _, key := range pl.pending.Failures() {
		if key.Grain() == n {
			return true
		}
	}
	return false
}

func (pl *partitionLeader) describeGrain(n store.Name, problem string) grainadmin.Grain {
	return grainadmin.Grain{
		Kind: n.Kind, Identity: n.Identity, StateBytes: pl.pending.StateBytes(n.StateKey()),
		Problem: problem,
	}
}

func (pl *partitionLeader) inspectQueue(i grainadmin.Inspection) (r grainadmin.Report) {
	now, ages, searched, decodedBytes := pl.clock.now(), pl.turnAges(), 0, 0
	for key, bytes := range pl.pending.Letters(store.LetterKey(i.From)) {
		if len(r.Messages) == i.Limit || searched == searchedRows || decodedBytes >= pageBytes {
			r.Next = []byte(key)
			break
		}
		searched++
		to := key.Grain()
		if i.Kind != "" && to.Kind != i.Kind || i.Identity != nil && to.Identity != *i.Identity {
			continue
		}
		decodedBytes += bytes
		letter := pl.pending.Letter(key)
		isFailing := letter.Failure != nil || ages[key] > pl.service.Patience
		if isFailing || !i.OnlyFailing && (key.Due() <= now || i.Identity != nil) {
			r.Messages = append(r.Messages, pl.describeLetter(key, letter, ages[key]))
		}
	}
	return r
}

// turnAges returns the ages of the running turns, by the keys of their letters.
func (pl *partitionLeader) turnAges() map[store.LetterKey]time.Duration {
	ages := map[store.LetterKey]time.Duration{}
	for _, t := range pl.turns {
		ages[t.key] = time.Since(t.began)
	}
	return ages
}

func (pl *partitionLeader) describeLetter(
	key store.LetterKey, l *wire.Letter, age time.Duration,
) grainadmin.Message {
	m := grainadmin.Message{
		ID: pl.placeID(key), Kind: l.Kind, Identity: l.Identity, Reminder: l.Reminder,
		Type: string(messageIn(l).MessageName()), Due: time.Unix(0, int64(key.Due())).UTC(),
		PeriodMs: time.Duration(periodicIn(l).GetPeriod()).Milliseconds(),
		Failures: l.Failure.GetCount(), Cause: causeOf(l), RunningMs: age.Milliseconds(),
	}
	if l.Failure != nil {
		m.ID = failureID(pl.partition, l.Failure.Number)
	}
	if message, err := messageIn(l).UnmarshalNew(); err == nil {
		m.Text = shorten(prototext.MarshalOptions{}.Format(message))
	}
	return m
}

// placeID returns an ID for the operator that is derived from a letter's queue key. A failureID is
// not enough, because only a failing letter has one.
func (pl *partitionLeader) placeID(key store.LetterKey) string {
	return fmt.Sprintf("%s-%08x", failureID(pl.partition, key.Due()),
		crc32.ChecksumIEEE([]byte(key)))
}

// findLetter returns the key of the letter with a placeID or a failureID, and its description.
func (pl *partitionLeader) findLetter(
	id string,
) (key store.LetterKey, r grainadmin.Report, err error) {
	_, rest, _ := strings.Cut(id, "-")
	digits, _, _ := strings.Cut(rest, "-")
	n, _ := strconv.ParseUint(digits, 36, 64) // an invalid ID matches nothing below
	var keys []store.LetterKey
	if id == failureID(pl.partition, n) {
		keys = append(keys, pl.pending.Failure(n))
	}
	for key := range pl.pending.LettersDueAt(n) {
		if pl.placeID(key) == id {
			keys = append(keys, key)
		}
	}
	if len(keys) != 1 || keys[0] == "" {
		return "", r, fmt.Errorf("the ID %.80q identifies no message: it may have run, failed or "+
			"been dropped since, so list the messages again", id)
	}
	key = keys[0]
	r.Messages = append(r.Messages,
		pl.describeLetter(key, pl.pending.Letter(key), pl.turnAges()[key]))
	return key, r, nil
}
