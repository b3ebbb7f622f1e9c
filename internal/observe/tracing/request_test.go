package tracing_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

func TestEachCallOfAGoroutineIsOneSpan(t *testing.T) {
	simulate(t, func(f *fixture) {
		ctx, see := f.traced, func(*[]string) {}
		for _, v := range []*notes{f.members[1], f.connect()} {
			_, err := v.Propose(ctx, secret)
			f.must(err)
			s := f.takeSpan("propose notes", "ok")
			if got := valueOf(s.Attributes, "raftactor.index"); got != fmt.Sprint(v.WriteIndex()) ||
				len(s.Events) > 0 || s.Status.Code != codes.Unset {
				f.Errorf("got the index %s, %v and %v, want %d, and no events or error", got,
					s.Events, s.Status, v.WriteIndex())
			}
			_, err = v.Submit(ctx, secret).Result()
			f.must(err)
			f.takeSpan("propose notes", "ok")
			if _, err = v.Propose(ctx, "bad "+secret); err == nil {
				f.Error("got no error of the command")
			}
			f.takeSpan("propose notes", "ok") // the error is the command's result
			f.must(v.Read(ctx, see))
			f.takeSpan("read notes", "ok")
			_, err = v.ReadLocal(ctx, 0, see)
			f.must(err)
			f.takeSpan("read_local notes", "ok")
			_, err = findNote.Get(ctx, v, secret)
			f.must(err)
			f.takeSpan("query find", "ok")
			_, _, err = findNote.GetLocal(ctx, v, secret, 0)
			f.must(err)
			f.takeSpan("query_local find", "ok")
		}
	})
}

func TestEachCallOfAnActorIsBelowTheSpanOfItsMessage(t *testing.T) {
	simulate(t, func(f *fixture) {
		v, system, done := f.members[1], f.processes[1].System, make(chan error)
		client := raft.NewClient(system, v.PID())
		defer client.Close()
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if call, ok := ctx.Message().(func(actor.Context)); ok {
				call(ctx)
			}
		}))
		defer system.Root.Stop(pid)
		expect := func(name string, call func(actor.Context)) {
			f.Helper()
			headers := propagation.MapCarrier{}
			otel.GetTextMapPropagator().Inject(f.traced, headers)
			system.Root.Send(pid,
				&actor.MessageEnvelope{Header: map[string]string(headers), Message: call})
			f.must(<-done)
			f.takeSpan(name, "ok")
		}
		expect("propose notes", func(ctx actor.Context) {
			v.Ask(ctx, secret, func(_ string, err error) { done <- err })
		})
		expect("propose notes", func(ctx actor.Context) {
			command := []byte(strconv.Quote(secret))
			client.Ask(ctx, command, func(_ raft.Result, err error) { done <- err })
		})
		expect("read notes", func(ctx actor.Context) {
			v.AskRead(ctx, func(_ *[]string, err error) { done <- err })
		})
		expect("read_local notes", func(ctx actor.Context) {
			v.AskReadLocal(ctx, 0, func(_ *[]string, _ uint64, err error) { done <- err })
		})
		expect("query find", func(ctx actor.Context) {
			findNote.Ask(ctx, v, secret, func(_ bool, err error) { done <- err })
		})
	})
}

func TestEachOfAnActorsConcurrentReadsHasItsOwnSpan(t *testing.T) {
	const count = 20
	simulate(t, func(f *fixture) {
		system, headers, done := f.processes[1].System, propagation.MapCarrier{}, make(chan error)
		otel.GetTextMapPropagator().Inject(f.traced, headers)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if v, ok := ctx.Message().(*notes); ok {
				for range count / 2 {
					v.AskRead(ctx, func(_ *[]string, err error) { done <- err })
					findNote.Ask(ctx, v, secret, func(_ bool, err error) { done <- err })
				}
			}
		}))
		defer system.Root.Stop(pid)
		for _, v := range []*notes{f.members[1], f.connect()} {
			f.exporter.Reset()
			system.Root.Send(pid,
				&actor.MessageEnvelope{Header: map[string]string(headers), Message: v})
			for range count {
				f.must(<-done)
			}
			if got := len(f.exporter.GetSpans()); got != count {
				f.Errorf("got %d spans, want %d", got, count)
			}
		}
	})
}

func TestAFailoverIsInTheSpan(t *testing.T) {
	callers := map[string]func(*fixture) *notes{
		"member": func(f *fixture) *notes { return f.members[1] },
		"client": (*fixture).connect,
	}
	faults := map[string]func(*fixture){
		"kill":    func(f *fixture) { f.processes[0].Kill() },
		"silence": func(f *fixture) { f.processes[0].Silence() },
	}
	for caller, open := range callers {
		for fault, begin := range faults {
			t.Run(caller+"/"+fault, func(t *testing.T) {
				simulate(t, func(f *fixture) { testFailover(f, open(f), begin) })
			})
		}
	}
}

func testFailover(f *fixture, v *notes, beginFault func(*fixture)) {
	f.processes[0].Cut(f.processes[1:]...) // so only the next leader can commit the command
	proposal := v.Submit(f.traced, secret)
	time.Sleep(10 * time.Millisecond)
	beginFault(f)
	_, err := proposal.Result()
	f.must(err)
	status, err := f.members[1].Status(f.Context())
	f.must(err)

	s := f.takeSpan("propose notes", "ok")
	retries, changes := eventsOf(s, "raftactor.retry"), eventsOf(s, "raftactor.leader_change")
	if len(retries) == 0 || valueOf(retries[0].Attributes, "raftactor.cause") == "" {
		f.Errorf("got the events %v, want a retry with its cause", s.Events)
	}
	if len(changes) == 0 {
		f.Fatalf("got the events %v, want a change of the leader", s.Events)
	}
	last := changes[len(changes)-1]
	if valueOf(last.Attributes, "raftactor.term") != fmt.Sprint(status.Term) ||
		last.Time.Before(s.StartTime) || last.Time.After(s.EndTime) {
		f.Errorf("got %v, want the term %d, from %v to %v", last, status.Term, s.StartTime,
			s.EndTime)
	}
	_, err = v.Propose(f.traced, secret)
	f.must(err)
	if s = f.takeSpan("propose notes", "ok"); len(eventsOf(s, "raftactor.leader_change")) > 0 {
		f.Errorf("the next request has the events %v, want no change of the leader", s.Events)
	}
}

// The first command of a value waits for its session, which is another request.
func TestTheFailoverOfAFirstProposalIsInItsSpan(t *testing.T) {
	simulate(t, func(f *fixture) {
		client := raft.NewClient(f.processes[1].System, f.members[1].PID())
		defer client.Close()
		f.processes[0].Silence()
		_, err := client.Propose(f.traced, []byte(strconv.Quote(secret)))
		f.must(err)
		s := f.takeSpan("propose notes", "ok")
		for _, name := range []string{"raftactor.retry", "raftactor.leader_change"} {
			if len(eventsOf(s, name)) == 0 {
				f.Errorf("got the events %v, want %s", s.Events, name)
			}
		}
	})
}

// The member holds the read until there is a leader, so only its event shows the cause.
func TestAReadThatWaitsForAnElectionHasTheNewLeader(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.processes[0].Silence()
		f.must(f.members[1].Read(f.traced, func(*[]string) {
			time.Sleep(time.Millisecond) // events are published on another goroutine
		}))
		s := f.takeSpan("read notes", "ok")
		changes := eventsOf(s, "raftactor.leader_change")
		if len(changes) == 0 || valueOf(changes[0].Attributes, "raftactor.leader") == "" {
			f.Errorf("got the events %v, want the new leader", s.Events)
		}
	})
}

func TestAFailureHasItsOutcomeAndItsType(t *testing.T) {
	simulate(t, func(f *fixture) {
		expect := func(name, outcome, errorType string, err, want error) {
			f.Helper()
			s := f.takeSpan(name, outcome)
			if got := valueOf(s.Attributes, "error.type"); got != errorType ||
				s.Status.Code != codes.Error || !errors.Is(err, want) {
				f.Errorf("got the type %q, %v and %v, want %q and %v", got, s.Status, err,
					errorType, want)
			}
		}
		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(f.traced, 100*time.Millisecond)
			f.Cleanup(cancel)
			return ctx
		}
		v := f.members[0]
		_, err := v.Propose(f.traced, strings.Repeat(secret, 1<<20))
		expect("propose notes", "not_applied", "TOO_LARGE", err, raft.ErrTooLarge)
		canceled, cancel := context.WithCancel(f.traced)
		cancel()
		_, err = v.Submit(canceled, secret).Result()
		expect("propose notes", "not_applied", "canceled", err, raft.ErrNotApplied)
		f.processes[0].Silence()
		_, err = v.Propose(soon(), secret)
		expect("propose notes", "unknown", "timeout", err, raft.ErrUnknown)
		err = v.Read(soon(), func(*[]string) {})
		expect("read notes", "not_applied", "timeout", err, raft.ErrNotApplied)
	})
}

func TestLoopsAndRequestsOutsideOfATraceMakeNoSpans(t *testing.T) {
	simulate(t, func(f *fixture) {
		v := f.connect()
		for range findNote.Watch(f.traced, v, secret) {
			break
		}
		for range v.Watch(f.traced) {
			break
		}
		unsampled, _ := sdk.NewTracerProvider(sdk.WithSyncer(f.exporter),
			sdk.WithSampler(sdk.NeverSample())).Tracer("test").Start(f.Context(), "caller")
		_, err := v.Propose(unsampled, secret)
		f.must(err)
		if spans := f.exporter.GetSpans(); len(spans) > 0 {
			f.Errorf("got the spans %v, want none", spans)
		}
	})
}

func TestASpanComesFromTheProviderOfItsParent(t *testing.T) {
	simulate(t, func(f *fixture) {
		own := tracetest.NewInMemoryExporter()
		ctx, _ := sdk.NewTracerProvider(sdk.WithSyncer(own)).Tracer("test").Start(f.Context(), "a")
		_, err := f.members[0].Propose(ctx, secret)
		f.must(err)
		if got, global := len(own.GetSpans()), len(f.exporter.GetSpans()); got != 1 || global != 0 {
			f.Errorf("got %d spans, and %d of the global provider, want 1 and 0", got, global)
		}
	})
}

// A slowProcessor takes its time at the end of each span, as a synchronous exporter does.
type slowProcessor struct{ sdk.SpanProcessor }

func (slowProcessor) OnEnd(sdk.ReadOnlySpan) { time.Sleep(time.Second) }

// The span of a command ends between its failure and the report of that.
func TestShutdownReportsTheFailureOfALastTracedCommand(t *testing.T) {
	simulate(t, func(f *fixture) {
		otel.SetTracerProvider(sdk.NewTracerProvider(
			sdk.WithSpanProcessor(slowProcessor{tracetest.NewSpanRecorder()})))
		p := f.world.Founder()
		p.Options.Limits.CommandBytesMax = 16
		v := f.closing(raftactor.Open(p.System, "notes", p.Options, addNote))
		headers := propagation.MapCarrier{}
		otel.GetTextMapPropagator().Inject(f.traced, headers)
		job := p.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if note, ok := ctx.Message().(string); ok {
				v.Ask(ctx, note, nil)
			}
		}))
		p.System.Root.Send(job, &actor.MessageEnvelope{
			Header: map[string]string(headers), Message: "a note that the member finds too large",
		})
		f.must(p.System.Root.PoisonFuture(job).Wait())
		if err := v.Shutdown(f.Context()); err == nil {
			f.Error("Shutdown has succeeded, although the last command has failed")
		}
	})
}
