package raftcluster

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/harness/sampletest"
)

// A modelReminder has the step of its next tick, and its period in steps.
type modelReminder struct{ next, period int }

// A reminderModel says when the reminders of one grain ring. Ticks are at whole steps, and each
// operation comes a moment after them.
type reminderModel struct {
	*estate
	random    *rand.Rand
	began     time.Time
	step      int
	reminders map[string]modelReminder
	// operation is for the grain's next turn. isBroken has each tick fail.
	operation atomic.Pointer[func(actor.Context)]
	isBroken  atomic.Bool
}

const modelStep = 6 * time.Second

func TestRemindersAreLikeTheirModel(t *testing.T) {
	for round := range sampletest.Rounds(t, 10) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				m := &reminderModel{
					estate: e, random: rand.New(rand.NewPCG(s, 0)), began: time.Now(),
					reminders: map[string]modelReminder{},
				}
				e.onText("operate", func(ctx actor.Context) { (*m.operation.Load())(ctx) })
				e.onText(ring.Value, func(ctx actor.Context) {
					if m.isBroken.Load() {
						panic("broken")
					}
					e.account.charge(DeliveryOf(ctx).Reminder)
				})
				for m.step < 60 && !e.Failed() {
					m.operate()
					m.operate()
					m.compareLists()
					m.advance()
				}
			})
		})
	}
}

func (m *reminderModel) timeOf(step int) time.Time {
	return m.began.Add(time.Duration(step) * modelStep)
}

func (m *reminderModel) inTurn(operation func(actor.Context)) {
	m.operation.Store(&operation)
	m.call("ann", "operate")
}

// operate has the grain and the model make one random change.
func (m *reminderModel) operate() {
	name, period := fmt.Sprint(m.random.IntN(2)), 2+m.random.IntN(2)
	later, former := m.step+1+m.random.IntN(8), m.reminders[name]
	set := func(at time.Time, period int) {
		r := Reminder{Name: name, At: at, Period: time.Duration(period) * modelStep, Message: ring}
		m.Logf("step %d: set %s at %v with the period %d", m.step, name, at.Sub(m.began), period)
		m.inTurn(func(ctx actor.Context) { SetReminder(ctx, r) })
	}
	switch m.random.IntN(16) {
	case 0:
		m.inTurn(func(ctx actor.Context) { Remind(ctx, name, time.Until(m.timeOf(later)), ring) })
		m.reminders[name] = modelReminder{next: later}
	case 1:
		set(m.timeOf(later), 0)
		m.reminders[name] = modelReminder{next: later}
	case 2, 3, 4:
		set(m.timeOf(later), period)
		m.reminders[name] = modelReminder{later, period}
	case 5:
		over := 1 + m.random.IntN(8)
		set(m.timeOf(m.step-over), period)
		m.reminders[name] = modelReminder{m.step - over%period + period, period}
	case 6:
		if former.period > 0 {
			set(time.Time{}, former.period)
		}
	case 7:
		m.call("ann", "cancel "+name)
		delete(m.reminders, name)
	case 8:
		m.call("ann", "delete")
		clear(m.reminders)
	case 9:
		m.call("ann", "stop")
	case 10:
		_, _ = m.running()[0].call("ann", "cancel "+name+"; panic")
	case 11:
		m.proposeToPartitions("begin") // the next leader takes over
	}
}

func (m *reminderModel) compareLists() {
	m.inTurn(func(ctx actor.Context) {
		got := map[string]modelReminder{}
		for _, r := range Reminders(ctx) {
			next := r.At.Sub(m.began).Round(modelStep)
			got[r.Name] = modelReminder{int(next / modelStep), int(r.Period / modelStep)}
		}
		if !maps.Equal(got, m.reminders) {
			m.Errorf("step %d: got the reminders %v, want %v", m.step, got, m.reminders)
		}
	})
}

// advance compares the ticks of the next step. If they fail, an operator skips or drops them.
func (m *reminderModel) advance() {
	m.step++
	isBroken, drops := m.random.IntN(4) == 0, m.random.IntN(2) == 0
	m.isBroken.Store(isBroken)
	before, provider := len(m.account.charged()), m.running()[0].provider
	time.Sleep(time.Until(m.timeOf(m.step)) + 1500*time.Millisecond)
	got, end := m.account.charged()[before:], provider.SkipTick
	if drops {
		end = provider.DropMessage
	}
	for _, failed := range m.partitions()[0].Failed {
		got = append(got, failed.Reminder)
		if err := end(m.Context(), failed.ID); err != nil {
			m.Error(err)
		}
	}
	var want []string
	for _, name := range slices.Sorted(maps.Keys(m.reminders)) {
		if r := m.reminders[name]; r.next == m.step {
			want = append(want, name)
			m.reminders[name] = modelReminder{r.next + r.period, r.period}
			if r.period == 0 || isBroken && drops {
				delete(m.reminders, name)
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		m.Errorf("step %d: got the ticks %q, want %q", m.step, got, want)
	}
}
