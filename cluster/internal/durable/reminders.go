package durable

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// presentTime is how far in the past the start of a periodic reminder still counts as now.
const presentTime = time.Second

// A Reminder is a message that a grain receives at the time At, and then every Period, if set.
type Reminder struct {
	Name    string
	At      time.Time
	Period  time.Duration
	Message proto.Message
}

// A reminder is a letter with the time at which it is due. The zero value is no reminder.
type reminder struct {
	letter *wire.Letter
	due    uint64
}

// Remind adds a reminder to the turn. The delay counts from the end of the turn. A nil message
// cancels the reminder with this name.
func Remind(ctx actor.Context, name string, after time.Duration, message proto.Message) {
	a := activationOf("Remind", ctx)
	pl := a.leader
	r := reminder{a.newReminder("Remind", name, message), pl.clock.latest() + uint64(max(after, 0))}
	a.replaceReminder(name, r, func() uint64 { return pl.timeAfter(after) })
}

// SetReminder is like Remind, but takes an absolute time and an optional period.
func SetReminder(ctx actor.Context, wanted Reminder) {
	const operation = "SetReminder"
	a := activationOf(operation, ctx)
	if wanted.Period < 0 {
		a.must(operation, fmt.Errorf("the Period is %v, want a positive time", wanted.Period))
	}
	r := reminder{a.newReminder(operation, wanted.Name, wanted.Message), timeOf(wanted.At)}
	if r.letter != nil && wanted.Period > 0 {
		p := &wire.Periodic{Message: r.letter.Message, Start: r.due, Period: uint64(wanted.Period)}
		former := a.reminder(wanted.Name)
		p.Start, r.due = planTicks(p, former, a.leader.clock.latest(), a.turn.isStart)
		r.letter.Message = outcomeOf(p).Response
	}
	a.replaceReminder(wanted.Name, r, func() uint64 { return r.due })
}

// planTicks returns the start time and the next tick for a periodic reminder that a grain sets. A
// p.Start of zero means one period from now. A grain may set the same reminder at each start and in
// each tick, so doing that must neither add nor move a tick. However, a reminder whose start is
// more than a period away can be brought forward to now, except while the grain starts.
func planTicks(p *wire.Periodic, former reminder, now uint64, isStart bool) (start, due uint64) {
	kept := periodicIn(former.letter)
	isNow := p.Start <= now && now-p.Start <= uint64(presentTime)
	isSamePeriod := kept.GetPeriod() == p.Period
	hasSameTicks := isSamePeriod && p.Start%p.Period == kept.Start%p.Period &&
		p.Start <= former.due && kept.Start <= nextTick(p, now)
	switch {
	case isNow && !isStart && kept.GetStart() > now+kept.GetPeriod()+uint64(presentTime):
		return p.Start, p.Start
	case isSamePeriod && (p.Start == 0 || isNow), hasSameTicks:
		return kept.Start, former.due
	case p.Start == 0:
		return now + p.Period, now + p.Period
	case isNow && kept == nil:
		return p.Start, p.Start
	}
	return p.Start, nextTick(p, now)
}

// Reminders returns the reminders that the grain will have if its turn commits, sorted by name.
func Reminders(ctx actor.Context) (all []Reminder) {
	a := activationOf("Reminders", ctx)
	a.leader.mu.Lock()
	names := a.leader.pending.Reminders(a.grain.Name)
	a.leader.mu.Unlock()
	names = slices.AppendSeq(names, maps.Keys(a.turn.reminders))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		r := a.reminder(name)
		if r.letter == nil {
			continue
		}
		packed := messageIn(r.letter)
		message, err := packed.UnmarshalNew()
		if err != nil {
			message = packed
		}
		all = append(all, Reminder{
			Name: name, At: time.Unix(0, int64(min(r.due, math.MaxInt64))),
			Period: time.Duration(periodicIn(r.letter).GetPeriod()), Message: message,
		})
	}
	return all
}

// newReminder returns the letter of a reminder, or nil for a nil message.
func (a *activation) newReminder(operation, name string, message proto.Message) *wire.Letter {
	if name == "" {
		a.must(operation, errors.New("the reminder has no name"))
	}
	a.must(operation, checkName("name", name))
	if message == nil || !message.ProtoReflect().IsValid() {
		return nil
	}
	letter, err := newLetter(a.grain.Name, message)
	a.must(operation, err)
	letter.Reminder, letter.Trace = name, encodeSpan(a.turn.span)
	return letter
}

// reminder returns the named reminder, including the changes of the current turn.
func (a *activation) reminder(name string) reminder {
	pl, t := a.leader, a.turn
	if r, isSet := t.reminders[name]; isSet || t.hasDeleted {
		return r
	}
	pl.mu.Lock()
	defer pl.mu.Unlock()
	switch key := pl.pending.Reminder(a.grain.Name, name); {
	case key != t.key:
		return reminder{pl.pending.Letter(key), key.Due()}
	case t.periodic != nil:
		return pl.successorOf(t)
	}
	return reminder{}
}

// replaceReminder adds the change of a reminder to the turn. due is called at the turn's end.
func (a *activation) replaceReminder(name string, r reminder, due func() uint64) {
	pl, t, former := a.leader, a.turn, a.reminder(name)
	// A start does not postpone a reminder that is already due, and may have caused the start.
	// Otherwise, a grain that sets its reminder at each start, and is stopped between reminders,
	// would never receive one.
	if _, isOwn := t.reminders[name]; t.isStart && !isOwn && r.letter != nil && pl.isDue(former) {
		if !changesPeriod(former.letter, r.letter) {
			return
		}
		r.due, due = former.due, func() uint64 { return former.due }
	}
	if t.reminders == nil {
		t.reminders = map[string]reminder{}
	}
	t.reminders[name] = r
	t.growth += store.LetterBytes(r.letter) - store.LetterBytes(former.letter)
	t.add(store.CancelBytes(a.grain.Name, name)+store.LetterBytes(r.letter), func() {
		pl.cancelReminder(a.grain.Name, name)
		if r.letter != nil {
			pl.enqueue(r.letter, due())
		}
	})
}

// changesPeriod reports whether next adds, removes or changes the period of a reminder, or changes
// the message of its ticks. For a failing tick, only the period counts, so that the tick keeps its
// message, its backoff and its ID.
func changesPeriod(former, next *wire.Letter) bool {
	a, b := periodicIn(former), periodicIn(next)
	return a.GetPeriod() != b.GetPeriod() || former.Failure == nil && !proto.Equal(a, b)
}

// isDue reports whether a reminder is due. A reminder that waits for a retry counts as due.
func (pl *partitionLeader) isDue(r reminder) bool {
	return r.letter != nil && (r.letter.Failure != nil || r.due <= pl.clock.latest())
}

// cancelReminder removes a reminder. The caller holds mu, as for the next two methods.
func (pl *partitionLeader) cancelReminder(of store.Name, reminder string) {
	pl.pending.Dequeue(pl.pending.Reminder(of, reminder))
}

// repeat queues the next tick if the turn handles a periodic reminder.
func (pl *partitionLeader) repeat(t *turn) {
	if t.periodic != nil {
		next := pl.successorOf(t)
		pl.enqueue(next.letter, next.due)
	}
}

// successorOf returns the next tick of a turn's periodic reminder. Missed ticks are skipped.
func (pl *partitionLeader) successorOf(t *turn) reminder {
	due := nextTick(t.periodic, max(pl.clock.now(), t.key.Due()))
	return reminder{withoutFailures(t.letter), due}
}

func withoutFailures(l *wire.Letter) *wire.Letter {
	return &wire.Letter{
		Kind: l.Kind, Identity: l.Identity, Message: l.Message, Reminder: l.Reminder,
		Trace: l.Trace,
	}
}

// nextTick returns the first tick after a time.
func nextTick(p *wire.Periodic, after uint64) uint64 {
	if after < p.Start {
		return p.Start
	}
	return after - (after-p.Start)%p.Period + p.Period
}

// periodicIn returns the Periodic in a letter, or nil if the letter is not a periodic reminder.
func periodicIn(letter *wire.Letter) *wire.Periodic {
	if letter.GetReminder() == "" {
		return nil
	}
	p := &wire.Periodic{}
	if !letter.Message.MessageIs(p) || letter.Message.UnmarshalTo(p) != nil || p.Period == 0 {
		return nil
	}
	return p
}

// messageIn returns the program's message in a letter.
func messageIn(letter *wire.Letter) *anypb.Any {
	if p := periodicIn(letter); p != nil {
		return p.Message
	}
	return letter.GetMessage()
}

// timeOf converts at to partition time, clamped to the representable range.
func timeOf(at time.Time) uint64 { return uint64(max(at.Sub(time.Unix(0, 0)), 0)) }
