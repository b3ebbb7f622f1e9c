package raftcluster

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/internal/harness/sampletest"
)

var seeds = flag.Int("seeds", 0, "the number of seeds for the test of the memory budget")

// A stage is what a grain of a workload does with an item.
type stage string

const (
	forwards stage = "forwards"
	fansOut  stage = "fans out" // to two grains
	delays   stage = "delays"   // one slow grain forwards all items
	reminds  stage = "reminds"  // the item waits in a reminder
	deletes  stage = "deletes"  // it waits in a state, which the grain then tells and deletes
	shrinks  stage = "shrinks"  // the same, but the grain only empties its state
	// The next two stages end a workload.
	drops stage = "drops"
	keeps stage = "keeps" // in the state of a new grain
)

// trimBytes is the part of an item that a stage drops before the item waits there. The turn
// therefore needs no more memory than its message did.
const trimBytes = 1 << 10

// A workload passes items through stages, and meanwhile edits documents that reply with their text.
type workload struct {
	budget int64
	// isOnDisk has an element for each process.
	isOnDisk                []bool
	stages                  []stage
	items, edits, itemBytes int
	// callers is the number of concurrent calls that bring items.
	callers int
	// acknowledges is false for a caller that leaves large replies in the replicas.
	acknowledges bool
	outage       string
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func drawWorkload(random *rand.Rand) workload {
	w := workload{
		budget: pick[int64](random, 1, 2, 4) << 20, itemBytes: pick(random, 20, 60, 150) << 10,
		isOnDisk: pick(random, []bool{true}, []bool{true}, []bool{false},
			[]bool{true, true, true}, []bool{false, false, false}, []bool{true, true, false}),
		callers: pick(random, 1, 8), acknowledges: pick(random, true, false),
		outage: pick(random, "", "", "crash", "restart", "hold"),
		stages: []stage{pick(random, forwards, forwards, reminds, deletes, deletes, shrinks)},
	}
	for range 1 + random.IntN(3) {
		next := pick(random, forwards, fansOut, delays, delays, reminds, deletes)
		w.stages = append(w.stages, next)
	}
	w.stages = append(w.stages, pick(random, drops, keeps))
	// The three volumes fit the budget, fill it, and exceed the threshold.
	count := func(copies int) int {
		bytes := pick(random, w.budget/8, 3*w.budget, threshold(w.budget)*5/4)
		return max(int(bytes)/w.itemBytes/copies, 1)
	}
	w.items, w.edits = count(w.copies()), count(1)
	return w
}

// copies returns the number of times that an item reaches the last stage.
func (w workload) copies() int {
	copies := 1
	for _, s := range w.stages {
		if s == fansOut {
			copies *= 2
		}
	}
	return copies
}

func (w workload) itemsBytes() int64 { return int64(w.items * w.copies() * w.itemBytes) }

// hasShortage is false if all data fits the budget, even while each item is in an outbox and a
// queue.
func (w workload) hasShortage() bool {
	replies := w.edits
	if w.acknowledges {
		replies = min(replies, 2) // one in flight, and one that an outage leaves
	}
	return 2*w.itemsBytes()+int64((documents+replies)*w.itemBytes) >= w.budget
}

// mustDrain is false if the items end as states that may not fit the memory.
func (w workload) mustDrain() bool {
	return w.stages[len(w.stages)-1] == drops || !slices.Contains(w.isOnDisk, false) ||
		w.itemsBytes()+int64(documents*w.itemBytes) < w.budget/2
}

// documents is the number of grains that are edited, and doomed the number that are deleted.
const documents, doomed = 2, 8

// refusalsMax is the number of refused calls after which the items or the edits end.
const refusalsMax = 50

// A trial runs a workload.
type trial struct {
	*estate
	workload
	caller *node
	// arrivals is the set of the paths on which items have reached the last stage.
	arrivals sync.Map
	// peakBytes is the largest size that the replicas of a process have had.
	peakBytes, acceptedItems, refusedItems, refusedEdits atomic.Int64
}

func TestTheBudgetBoundsTheMemoryAndEveryBacklogDrains(t *testing.T) {
	sampletest.SkipIfQuick(t)
	rounds := sampletest.Rounds(t, 30)
	if *seeds > 0 {
		rounds = func(yield func(int) bool) {
			for n := 0; n < *seeds && yield(n); n++ {
			}
		}
	}
	for round := range rounds {
		s := cmp.Or(*seed, uint64(round+1))
		w := drawWorkload(rand.New(rand.NewPCG(s, 0)))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			t.Logf("%+v", w)
			simulateWith(t, len(w.isOnDisk), durableOptions, func(e *estate) {
				(&trial{estate: e, workload: w}).run()
			})
		})
		if *seed != 0 {
			break
		}
	}
}

// Few seeds draw these workloads, whose backlog needs the overdraft close to the threshold.
func TestAFloodOfDeletionsDrainsThroughAFanOut(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, isOnDisk := range [][]bool{{true}, {true, true, true}} {
		w := workload{
			budget: 4 << 20, isOnDisk: isOnDisk, stages: []stage{deletes, delays, fansOut, drops},
			items: 240, itemBytes: 150 << 10, callers: 1, acknowledges: true,
		}
		simulateWith(t, len(isOnDisk), durableOptions, func(e *estate) {
			(&trial{estate: e, workload: w}).run()
		})
	}
}

func (r *trial) run() {
	r.prepare()
	ctx, stop := context.WithCancel(r.Context())
	var watching, input sync.WaitGroup
	watching.Go(func() { r.watchMemory(ctx) })
	watching.Go(func() { r.readAndDelete(ctx) })
	defer watching.Wait()
	defer stop()
	for first := range r.callers {
		input.Go(func() { r.bringItems(first) })
	}
	input.Go(r.edit)
	r.sufferOutage()
	input.Wait()

	hasDrained, peak := r.awaitDrain(), r.peakBytes.Load()
	items, edits := r.refusedItems.Load(), r.refusedEdits.Load()
	r.Logf("at most %d KiB; refused: %d items, %d edits", peak>>10, items, edits)
	if peak > threshold(r.budget) {
		r.Errorf("the replicas took %d KiB, want at most %d", peak>>10, threshold(r.budget)>>10)
	}
	if !hasDrained && r.mustDrain() {
		r.Errorf("the backlog does not drain: %+v", r.partitions())
	}
	if !r.hasShortage() && items+edits+r.discardedTurns() > 0 {
		r.Errorf("turns were refused without a shortage: %+v", r.partitions())
	}
	if edits > 0 && peak < ceiling(r.budget)/4*3 { // the rest may have been writes in flight
		r.Errorf("%d edits were refused, although the replicas took only %d KiB", edits, peak>>10)
	}
}

// prepare restarts the processes with their limits, and creates the grains that need no item.
func (r *trial) prepare() {
	r.stop(r.machines...)
	for k, m := range r.machines {
		m.kinds = []*cluster.Kind{cluster.NewKind("account", actor.PropsFromProducer(r.newGrain))}
		m.memoryLimit, m.options.StatesOnDisk = 4*r.budget, r.isOnDisk[k]
	}
	r.start(r.machines...)
	r.awaitHealth()
	time.Sleep(spreadTime)
	if r.caller = r.client(); !r.acknowledges {
		r.caller.meddle.Store(new(dropAcknowledgements))
	}
	for k := range documents {
		r.mustAccept(fmt.Sprint("document-", k), "edit", r.itemBytes)
	}
	for k := range doomed {
		r.mustAccept(fmt.Sprint("doomed-", k), "edit", 600)
	}
}

// request sends a head and a text to a grain, and reports whether the turn was accepted.
func (r *trial) request(identity, head string, textBytes int) bool {
	message := wrapperspb.String(head + " " + strings.Repeat("x", textBytes))
	_, err := r.caller.Request(identity, "account", message)
	if err != nil && !errors.Is(err, ErrDiscarded) {
		r.Errorf("%s: %v", identity, err)
	}
	return err == nil
}

func (r *trial) mustAccept(identity, head string, textBytes int) {
	if !r.request(identity, head, textBytes) {
		r.Errorf("%s: %q has failed", identity, head)
	}
}

func (r *trial) bringItems(first int) {
	for k := first; k < r.items && r.refusedItems.Load() < refusalsMax; k += r.callers {
		if path := strconv.Itoa(k); r.request(r.receiver(0, path), path, r.itemBytes) {
			r.acceptedItems.Add(1)
		} else {
			r.refusedItems.Add(1)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (r *trial) edit() {
	for k := 0; k < r.edits && r.refusedEdits.Load() < refusalsMax; k++ {
		if !r.request(fmt.Sprint("document-", k%documents), "edit", r.itemBytes) {
			r.refusedEdits.Add(1)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// readAndDelete makes the calls that must never be refused.
func (r *trial) readAndDelete(ctx context.Context) {
	for k := 0; k < doomed && clock.Wait(ctx, time.Duration(k+1)*2*time.Second, nil); k++ {
		r.mustAccept(fmt.Sprint("document-", k%documents), "read", 0)
		r.mustAccept(fmt.Sprint("doomed-", k), "delete", 0)
	}
}

// sufferOutage spares a process that alone keeps its states in memory, because the others do not
// respect the budget of a process that is down.
func (r *trial) sufferOutage() {
	time.Sleep(time.Second)
	switch m := r.machines[0]; r.outage {
	case "hold":
		r.proposeToPartitions("hold 20000")
	case "crash", "restart":
		map[string]func(...*machine){"crash": r.crash, "restart": r.stop}[r.outage](m)
		time.Sleep(10 * time.Second)
		r.start(m)
	}
}

func (r *trial) watchMemory(ctx context.Context) {
	for clock.Wait(ctx, 20*time.Millisecond, nil) {
		r.mu.Lock()
		for _, n := range r.running() {
			stored, _ := n.provider.durable.Stored()
			r.peakBytes.Store(max(r.peakBytes.Load(), stored))
		}
		r.mu.Unlock()
	}
}

// awaitDrain reports whether all accepted items have passed the last stage. It gives up if none has
// arrived for several rounds of retries.
func (r *trial) awaitDrain() bool {
	want, arrived, limit := int(r.acceptedItems.Load())*r.copies(), 0, 10*time.Minute
	if !r.mustDrain() {
		limit = time.Minute
	}
	for progress := time.Now(); time.Since(progress) < limit; {
		time.Sleep(10 * time.Second)
		count := 0
		for range r.arrivals.Range {
			count++
		}
		isWaiting := func(p PartitionStatus) bool { return p.Waiting > 0 }
		if count == want && !slices.ContainsFunc(r.partitions(), isWaiting) {
			return true
		}
		if count > arrived {
			arrived, progress = count, time.Now()
		}
	}
	return false
}

func (r *trial) discardedTurns() (count int64) {
	for _, p := range r.partitions() {
		count += p.DiscardedTurns
	}
	return count
}

// receiver returns the grain that handles an item at a stage. A path has the item's number, and the
// branches that the item has taken.
func (r *trial) receiver(position int, path string) string {
	switch r.stages[position] {
	case delays:
		path = ""
	case forwards, fansOut, drops:
		path = path[len(path)-1:]
	}
	return fmt.Sprint(position, "-", path)
}

// newGrain returns a grain whose identity begins with the position of its stage, if it has one.
func (r *trial) newGrain() actor.Actor {
	var state struct {
		Text  string `json:",omitzero"`
		Edits int    `json:",omitzero"`
	}
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			Keep(ctx, &state)
		case *wrapperspb.StringValue:
			switch head, text, _ := strings.Cut(m.Value, " "); head {
			case "edit":
				state.Text, state.Edits = text, state.Edits%9+1
				ctx.Respond(wrapperspb.String(state.Text))
			case "read":
				ctx.Respond(wrapperspb.String(state.Text))
			case "delete":
				Delete(ctx)
				ctx.Respond(m)
			default:
				if r.handleItem(ctx, &state.Text, head, text); ctx.Sender() != nil {
					ctx.Respond(wrapperspb.String(""))
				}
			}
		}
	})
}

func (r *trial) handleItem(ctx actor.Context, stored *string, path, text string) {
	waitTime := time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)) // many end together
	position := int(cluster.GetClusterIdentity(ctx).Identity[0] - '0')
	passOn := func(path, text string) {
		Tell(ctx, "account", r.receiver(position+1, path), wrapperspb.String(path+" "+text))
	}
	switch s, isDue := r.stages[position], DeliveryOf(ctx).Reminder != ""; {
	case s == forwards, s == reminds && isDue:
		passOn(path, text)
	case s == fansOut:
		passOn(path+"a", text)
		passOn(path+"b", text)
	case s == delays:
		time.Sleep(100 * time.Millisecond)
		passOn(path, text)
	case s == reminds:
		Remind(ctx, "due", waitTime, wrapperspb.String(path+" "+text[trimBytes:]))
	case s == deletes && isDue:
		passOn(path, *stored)
		Delete(ctx)
	case s == shrinks && isDue:
		passOn(path, *stored)
		*stored = ""
	case s == deletes, s == shrinks:
		*stored = text[trimBytes:]
		Remind(ctx, "due", waitTime, wrapperspb.String(path))
	case s == keeps:
		*stored = text + text[:trimBytes]
		r.arrivals.Store(path, true)
	default:
		r.arrivals.Store(path, true)
	}
}
