package feed

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"sort"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
)

// A model lists the commands of a group, and runs the state machine and the readers of one member.
type model struct {
	t        *testing.T
	history  *History
	archive  *fakeArchive // or nil
	commands []modelCommand
	// isRoomy is true if the budget holds all commands, so that only a snapshot causes a hole.
	isRoomy, canFail bool
}

type modelCommand struct {
	*hooks.Applied
	// isSkipped is true if the member gets a snapshot instead.
	isSkipped bool
}

// Each reader gets the group's next command unchanged, or is told of a hole.
func TestHistoriesAreLikeTheirModel(t *testing.T) {
	for seed := range sampletest.Rounds(t, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			limit := []int64{1 << 30, 1 << 20, 100_000}[seed%3]
			b, random := newBudget(t, limit), rand.New(rand.NewPCG(uint64(seed), 0))
			synctest.Test(t, func(t *testing.T) {
				var work sync.WaitGroup
				var models []*model
				for range 3 {
					m := newModel(t, b, fork(random))
					m.isRoomy, models = seed%3 == 0, append(models, m)
					for _, run := range []func(*rand.Rand){m.apply, m.read, m.read, m.read} {
						random := fork(random)
						work.Go(func() { run(random) })
					}
				}
				work.Wait()
				time.Sleep(time.Hour)
				synctest.Wait()
				checkEnd(t, b, models)
			})
		})
	}
}

func fork(random *rand.Rand) *rand.Rand { return rand.New(rand.NewPCG(random.Uint64(), 0)) }

// pause sometimes lets time pass. Goroutines with the same few delays wake up together.
func pause(random *rand.Rand, oneIn int) {
	if random.IntN(oneIn) == 0 {
		time.Sleep([]time.Duration{1, 1, 2, 30}[random.IntN(4)])
	}
}

func newModel(t *testing.T, b *Budget, random *rand.Rand) *model {
	m := &model{t: t, canFail: random.IntN(2) == 0}
	for index, skips := node.Index(0), 0; len(m.commands) < 600; skips-- {
		if random.IntN(200) == 0 {
			skips = 1 + random.IntN(10)
		}
		size := []int{50, 50, 3000, 20_000}[random.IntN(4)]
		if random.IntN(50) == 0 {
			size = 3 * blockBytes
		}
		index += 1 + node.Index(random.IntN(5)/3)
		m.commands = append(m.commands, modelCommand{
			applied(index, 1+random.IntN(size)),
			skips > 0,
		})
	}
	if random.IntN(4) > 0 {
		m.archive = &fakeArchive{accept: func(count int) int {
			if pause(random, 2); m.canFail {
				return min(count, random.IntN(2*count+1))
			}
			return count
		}}
	}
	m.history = newHistory(b, m.archive)
	return m
}

func (m *model) apply(random *rand.Rand) {
	var snapshots sync.WaitGroup
	defer snapshots.Wait()
	for k, c := range m.commands {
		if pause(random, 10); c.isSkipped {
			m.history.Skip(hooks.PositionOf(c.Command))
			continue
		}
		m.history.Append(&c.Command, c.Result)
		switch random.IntN(100) {
		case 0: // a restarted applier repeats a command
			m.history.Append(&m.commands[random.IntN(k+1)].Command, []byte("again"))
		case 1:
			wait := m.history.Cut()
			snapshots.Go(func() {
				wait()
				if m.archive != nil && m.isRoomy && !m.canFail &&
					m.archive.durableIndex() < c.Command.Index {
					m.t.Errorf("the index %d is not durable after its cut", c.Command.Index)
				}
			})
		}
	}
}

// read follows the history to its end, and sometimes starts again at a random index.
func (m *model) read(random *rand.Rand) {
	last, oneIn := m.commands[len(m.commands)-1].Command.Index, 1+random.IntN(100)
	after, a := node.Index(0), new(hooks.Applied)
	r := m.history.ReaderAfter(after)
	defer func() { r.Close() }()
	for restarts := 3; after < last && !m.t.Failed(); {
		if restarts > 0 && random.IntN(200) == 0 {
			r.Close()
			after, restarts = node.Index(random.Uint64N(uint64(last))), restarts-1
			r = m.history.ReaderAfter(after)
		}
		switch r.Next(after, a) {
		case hooks.Present:
			pause(random, oneIn) // the command must stay valid meanwhile
			want := m.after(after)[0]
			if !reflect.DeepEqual(a.Command, want.Command) || !bytes.Equal(a.Result, want.Result) {
				m.t.Errorf("after %d: got %v, want %v with its result", after, a.Command,
					want.Command)
			}
			after = a.Command.Index
		case hooks.NotYetApplied:
			_ = m.history.Wait(m.t.Context(), after)
		case hooks.NotInMemory:
			pause(random, oneIn)
			if missing := r.Fetch(after); missing != 0 {
				m.checkHole(after, missing)
				after = missing
			}
		}
	}
}

func (m *model) after(index node.Index) []modelCommand {
	isAfter := func(k int) bool { return m.commands[k].Command.Index > index }
	return m.commands[sort.Search(len(m.commands), isAfter):]
}

func (m *model) checkHole(after, missingThrough node.Index) {
	if missingThrough <= after || missingThrough > m.history.End() {
		m.t.Errorf("after %d: got a hole up to %d", after, missingThrough)
	}
	for _, c := range m.after(after) {
		if m.isRoomy && c.Command.Index <= missingThrough && !c.isSkipped {
			m.t.Errorf("the command %d is missing without a reason", c.Command.Index)
		}
	}
}

// checkEnd checks that the budget has counted correctly, and forgets closed histories.
func checkEnd(t *testing.T, b *Budget, models []*model) {
	var total usage
	for _, m := range models {
		total.add(m.history.usage(), 1)
	}
	if total != b.total || total.spare > bytesMax() || total.due > bytesMax() {
		t.Errorf("the budget has counted %+v, want %+v within %d", b.total, total, bytesMax())
	}
	for _, m := range models {
		if m.history.Close(); len(m.history.readers) > 0 || m.history.writer.isRunning {
			t.Errorf("got the readers %v and the writer %+v", m.history.readers, m.history.writer)
		}
	}
	if len(b.held) > 0 || b.total != (usage{}) {
		t.Errorf("got %+v after the end of all histories", b.total)
	}
}
