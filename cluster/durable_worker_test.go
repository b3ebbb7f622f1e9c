package raftcluster

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/scheduler"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/cluster/internal/clock"
)

// A tally is a value that adds numbers.
type tally = raftactor.Value[int, int, int]

// A workshop has the durable kind "worker", whose grains have turns without a call or a letter. It
// also has a tally in a process of its own, and a mail service outside the cluster.
type workshop struct {
	*estate
	tally   *tally
	address string
	// applyTime is the duration of the tally's commands, and mailTime that of a mail.
	applyTime atomic.Int64
	mailTime  time.Duration

	mu sync.Mutex // guards the fields below
	// clients are the tallies of the machines.
	clients map[*actor.ActorSystem]*tally
	// mails counts how often each mail was sent.
	mails map[string]int
}

// callTimeout is Proto.Cluster's default.
const callTimeout = 5 * time.Second

func (e *estate) newWorkshop(mailTime time.Duration) *workshop {
	p := e.world.Processes(1)[0]
	w := &workshop{
		estate: e, address: p.Address, mailTime: mailTime,
		clients: map[*actor.ActorSystem]*tally{}, mails: map[string]int{},
	}
	var err error
	if w.tally, err = raftactor.Open(p.System, "tally", p.Options, w.add); err != nil {
		e.Fatal(err)
	}
	e.Cleanup(func() { _ = w.tally.Close(context.Background()) })
	e.afterShutdown = w.disconnect
	w.propose(1)
	return w
}

func (w *workshop) add(total *int, n int) (int, error) {
	time.Sleep(time.Duration(w.applyTime.Load()))
	*total += n
	return *total, nil
}

func (w *workshop) propose(count int) {
	for range count {
		if _, err := w.tally.Propose(w.Context(), 1); err != nil {
			w.Error(err)
		}
	}
}

// tallyOf connects the process of a grain at its first use.
func (w *workshop) tallyOf(ctx actor.Context) *tally {
	w.mu.Lock()
	defer w.mu.Unlock()
	system := ctx.ActorSystem()
	if w.clients[system] == nil {
		o := raftactor.Options{Insecure: true}
		client, err := raftactor.Connect(system, "tally", w.address, o, w.add)
		if err != nil {
			panic(err)
		}
		w.clients[system] = client
	}
	return w.clients[system]
}

func (w *workshop) disconnect(m *machine) {
	w.mu.Lock()
	client := w.clients[m.System]
	w.mu.Unlock()
	if client != nil {
		_ = client.Close(context.Background())
	}
}

// close ends the machines before the tally, which their grains use.
func (w *workshop) close() {
	for _, m := range w.up() {
		m.node.stop()
		w.disconnect(m)
	}
}

// repeatedMails returns the mails that were sent more than once.
func (w *workshop) repeatedMails() (repeated []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for mail, count := range w.mails {
		if count > 1 {
			repeated = append(repeated, mail)
		}
	}
	return repeated
}

// jobs are the sources of a worker's turns. Its identity begins with one of them, or is "clerk".
var jobs = []string{"timer", "loop", "continuation", "callback", "event", "child"}

// A worker sends a numbered mail in each turn of its job, so a turn that runs twice repeats a mail.
type worker struct {
	shop        *workshop
	job         string
	state       workerState
	cancelTimer scheduler.CancelFunc
}

type workerState struct {
	Mails int
	// Cursor is that of the last event, and Total is its result.
	Cursor string
	Total  int
	// Answers counts the callbacks of the calls "ask", and the messages of the calls "send".
	Answers int
}

type (
	workTick struct{}
	answer   struct{}
)

func (w *workshop) kind() *cluster.Kind {
	return cluster.NewKind("worker", actor.PropsFromProducer(func() actor.Actor {
		return &worker{shop: w, cancelTimer: func() {}}
	}))
}

func (w *worker) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		Keep(ctx, &w.state)
		w.job, _, _ = strings.Cut(cluster.GetClusterIdentity(ctx).Identity, "-")
		w.begin(ctx)
	case *actor.Stopping:
		w.cancelTimer()
		w.job = ""
	case workTick, *actor.Terminated:
		w.work(ctx)
	case *raftactor.Applied[int, int]:
		if m.Result != w.state.Total+m.Command {
			w.shop.Errorf("got the total %d after %d", m.Result, w.state.Total)
		}
		w.state.Cursor, w.state.Total = m.Cursor, m.Result
		w.work(ctx)
	case answer:
		w.state.Answers++
	case *wrapperspb.StringValue:
		w.onCall(ctx, m.Value)
	}
}

func (w *worker) onCall(ctx actor.Context, text string) {
	switch text {
	case "ask late":
		time.Sleep(3 * time.Second)
		fallthrough
	case "ask":
		w.shop.tallyOf(ctx).Ask(ctx, 1, func(_ int, err error) {
			if w.state.Answers++; err != nil {
				w.shop.Error(err)
			}
		})
	case "send":
		ctx.Send(ctx.Self(), answer{})
	}
	state, _ := json.Marshal(w.state)
	ctx.Respond(wrapperspb.String(string(state)))
}

func (w *worker) begin(ctx actor.Context) {
	switch w.job {
	case "timer":
		timers, period := scheduler.NewTimerScheduler(ctx.ActorSystem().Root), w.shop.mailTime*5/4
		w.cancelTimer = timers.SendRepeatedly(period, period, ctx.Self(), workTick{})
	case "event":
		w.shop.tallyOf(ctx).SubscribeFrom(ctx, w.state.Cursor)
	default:
		w.askForTurn(ctx)
	}
}

func (w *worker) work(ctx actor.Context) {
	if w.job == "" {
		return
	}
	w.state.Mails++
	w.shop.mu.Lock()
	w.shop.mails[fmt.Sprint(cluster.GetClusterIdentity(ctx).Identity, " #", w.state.Mails)]++
	w.shop.mu.Unlock()
	time.Sleep(w.shop.mailTime)
	w.askForTurn(ctx)
}

// askForTurn continues the jobs in which each turn leads to the next.
func (w *worker) askForTurn(ctx actor.Context) {
	const pause = 10 * time.Millisecond
	switch w.job {
	case "loop":
		ctx.Send(ctx.Self(), workTick{})
	case "continuation":
		future := actor.NewFuture(ctx.ActorSystem(), pause)
		ctx.ReenterAfter(future, func(any, error) { w.work(ctx) })
	case "callback":
		w.shop.tallyOf(ctx).AskRead(ctx, func(*int, error) { w.work(ctx) })
	case "child":
		root := ctx.ActorSystem().Root
		child := ctx.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
		time.AfterFunc(pause, func() { root.Stop(child) })
	}
}

// callWorker returns the state of a worker at the end of the call's turn.
func (n *node) callWorker(identity, text string) (state workerState, err error) {
	reply, err := n.Request(identity, "worker", wrapperspb.String(text),
		cluster.WithTimeout(callTimeout))
	if err == nil {
		err = json.Unmarshal([]byte(reply.(*wrapperspb.StringValue).Value), &state)
	}
	return state, err
}

// repeatUntilStop calls f on another goroutine, with a pause after each call.
func (e *estate) repeatUntilStop(pause time.Duration, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(e.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for f(); clock.Wait(ctx, pause, nil); {
			f()
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	e.Cleanup(stop)
	return stop
}
