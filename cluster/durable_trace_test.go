package raftcluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/example/durable/bank"
	"example.com/raftactor/internal/harness/waittest"
)

// exporter has the spans of all tests, because the durable grains use the global provider.
var exporter = sync.OnceValue(func() *tracetest.InMemoryExporter {
	e := tracetest.NewInMemoryExporter()
	otel.SetTracerProvider(sdk.NewTracerProvider(sdk.WithSyncer(e)))
	otel.SetTextMapPropagator(propagation.TraceContext{})
	return e
})

const callSpan = "account/google.protobuf.StringValue"

// simulateTraced passes a context with the caller's span.
func simulateTraced(t *testing.T, test func(*estate, context.Context)) {
	exporter()
	simulateDurable(t, func(e *estate) {
		ctx, _ := otel.Tracer("test").Start(e.Context(), "caller")
		test(e, ctx)
	})
}

// spansAfter returns the spans that are below a span, or have a link to it.
func spansAfter(cause trace.SpanContext) tracetest.SpanStubs {
	return slices.DeleteFunc(exporter().GetSpans(), func(s tracetest.SpanStub) bool {
		return s.Parent.SpanID() != cause.SpanID() &&
			(len(s.Links) != 1 || s.Links[0].SpanContext.SpanID() != cause.SpanID())
	})
}

func attributeOf(s tracetest.SpanStub, key attribute.Key) string {
	set := attribute.NewSet(s.Attributes...)
	value, _ := set.Value(key)
	return value.String()
}

// spanAfter waits for the first span after another one, and checks its name, kind and attributes.
func (e *estate) spanAfter(
	cause trace.SpanContext, name string, kind trace.SpanKind, more map[attribute.Key]string,
) (s tracetest.SpanStub) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		spans := spansAfter(cause)
		if len(spans) == 0 {
			return fmt.Errorf("got no span, want %q", name)
		}
		s = spans[0]
		return nil
	})
	isLinked := kind == trace.SpanKindConsumer
	if s.Name != name || s.SpanKind != kind || s.Parent.IsValid() == isLinked {
		e.Errorf("got the %v span %q below %v, want the %v span %q", s.SpanKind, s.Name,
			s.Parent.SpanID(), kind, name)
	}
	want := map[attribute.Key]string{"raftactor.outcome": "ok"}
	maps.Copy(want, more)
	for key, value := range want {
		if got := attributeOf(s, key); got != value {
			e.Errorf("%s has the %s %q, want %q", name, key, got, value)
		}
	}
	if group := attributeOf(s, "raftactor.group"); !strings.HasSuffix(group, "-of-4") {
		e.Errorf("%s has the group %q, want that of a partition", name, group)
	}
	if text := fmt.Sprint(s.Attributes, s.Events, s.Status); strings.Contains(text, "s3cret") {
		e.Errorf("%s has the user's data: %s", name, text)
	}
	return s
}

// turnAfter returns the spans of a call to ann, at its caller and at the grain.
func (e *estate) turnAfter(caller context.Context, outcome string) (call, turn tracetest.SpanStub) {
	e.Helper()
	want := map[attribute.Key]string{
		"rpc.system.name": "raftactor", "rpc.method": callSpan, "raftactor.grain.identity": "ann",
		"raftactor.outcome": outcome,
	}
	call = e.spanAfter(trace.SpanContextFromContext(caller), callSpan, trace.SpanKindClient, want)
	return call, e.spanAfter(call.SpanContext, callSpan, trace.SpanKindServer, want)
}

func TestATraceContinuesThroughAChainOfTellAndAReminder(t *testing.T) {
	simulateTraced(t, func(e *estate, ctx context.Context) {
		script := "tell bob tell cyd tell dan after 1m fee note s3cret"
		if _, err := e.client().call("ann", script, WithTrace(ctx)); err != nil {
			e.Fatal(err)
		}
		call, s := e.turnAfter(ctx, "ok")
		if text := fmt.Sprint(call.Events); strings.Contains(text, "EXPIRED") {
			e.Errorf("got the events %s, want no retry for the first call of a client", text)
		}
		for _, identity := range []string{"bob", "cyd", "dan"} {
			s = e.spanAfter(s.SpanContext, "process account", trace.SpanKindConsumer,
				map[attribute.Key]string{
					"messaging.system": "raftactor", "messaging.operation.type": "process",
					"messaging.destination.name": "account", "raftactor.grain.identity": identity,
				})
		}
		e.crash(e.machines...)
		time.Sleep(time.Minute)
		e.start(e.machines...)
		e.spanAfter(s.SpanContext, "process account", trace.SpanKindConsumer,
			map[attribute.Key]string{
				"raftactor.grain.reminder": "fee", "raftactor.grain.attempt": "1",
			})
	})
}

func TestEachTickHasALinkToTheTurnThatHasSetThePeriod(t *testing.T) {
	simulateTraced(t, func(e *estate, ctx context.Context) {
		e.account.set(func(ctx actor.Context) bool {
			if ctx.Sender() != nil {
				tick := wrapperspb.String("add 1")
				SetReminder(ctx, Reminder{Name: "tick", Period: time.Second, Message: tick})
			}
			return true
		})
		if _, err := e.running()[0].call("ann", "", WithTrace(ctx)); err != nil {
			e.Fatal(err)
		}
		_, turn := e.turnAfter(ctx, "ok")
		time.Sleep(3500 * time.Millisecond)
		if ticks := spansAfter(turn.SpanContext); len(ticks) != 3 {
			e.Errorf("got %d spans, want 3", len(ticks))
		}
	})
}

func TestADiscardedTurnIsAnErrorWithoutItsText(t *testing.T) {
	simulateTraced(t, func(e *estate, ctx context.Context) {
		e.account.set(func(ctx actor.Context) bool {
			if ctx.Sender() != nil {
				panic("s3cret")
			}
			return true
		})
		_, err := e.running()[0].call("ann", "", WithTrace(ctx))
		call, turn := e.turnAfter(ctx, "not_applied")
		for _, s := range []tracetest.SpanStub{call, turn} {
			if got := attributeOf(s, "error.type"); got != "discarded" || err == nil {
				e.Errorf("got the type %q and %v, want a discarded turn", got, err)
			}
		}
	})
}

func TestMiddlewareAndTheGrainFindTheirSpans(t *testing.T) {
	simulateTraced(t, func(e *estate, ctx context.Context) {
		seen := make(chan trace.SpanID, 2)
		e.account.set(func(ctx actor.Context) bool {
			if ctx.Sender() != nil {
				headers := propagation.MapCarrier(ctx.MessageHeader().ToMap())
				extracted := otel.GetTextMapPropagator().Extract(context.Background(), headers)
				seen <- trace.SpanContextFromContext(extracted).SpanID()
				seen <- trace.SpanContextFromContext(TraceOf(ctx)).SpanID()
			}
			return true
		})
		caller := e.running()[0]
		inject := func(next actor.SenderFunc) actor.SenderFunc {
			return func(c actor.SenderContext, to *actor.PID, envelope *actor.MessageEnvelope) {
				envelope.Header = map[string]string{}
				otel.GetTextMapPropagator().Inject(ctx, propagation.MapCarrier(envelope.Header))
				next(c, to, envelope)
			}
		}
		from := cluster.WithContext(actor.NewRootContext(caller.ActorSystem, nil, inject))
		expect := func(parent context.Context, options ...cluster.GrainCallOption) {
			e.Helper()
			if _, err := caller.call("ann", "add 1", options...); err != nil {
				e.Fatal(err)
			}
			_, turn := e.turnAfter(parent, "ok")
			if a, b, want := <-seen, <-seen, turn.SpanContext.SpanID(); a != want || b != want {
				e.Errorf("got %v in the headers and %v from TraceOf, want %v", a, b, want)
			}
		}
		expect(ctx, from)
		other, _ := otel.Tracer("test").Start(e.Context(), "other")
		expect(other, WithTrace(other), from)
	})
}

func TestTheFailoverOfAGrainIsInTheSpanOfItsCall(t *testing.T) {
	simulateTraced(t, func(e *estate, ctx context.Context) {
		leader := e.leaderOf("ann")
		caller := e.besides(leader).node
		leader.Silence()
		if _, err := caller.call("ann", "add 1", WithTrace(ctx)); err != nil {
			e.Fatal(err)
		}
		call := e.spanAfter(trace.SpanContextFromContext(ctx), callSpan, trace.SpanKindClient, nil)
		for _, name := range []string{"raftactor.retry", "raftactor.leader_change"} {
			if !slices.ContainsFunc(call.Events, func(e sdk.Event) bool { return e.Name == name }) {
				e.Errorf("got the events %v, want %s", call.Events, name)
			}
		}
		leader.Heal()
	})
}

func TestTheSpansOfAGeneratedGrainHaveItsMethodAndItsError(t *testing.T) {
	simulateTraced(t, func(e *estate, _ context.Context) {
		e.account.set(func(ctx actor.Context) bool {
			if r, _ := ctx.Message().(*cluster.GrainRequest); r.GetMethodIndex() == 1 {
				ctx.Respond(cluster.NewGrainErrorResponse(cluster.ErrorReason_INTERNAL, "s3cret"))
			} else if r != nil {
				ctx.Respond(&bank.Statement{})
			}
			return true
		})
		for index, want := range map[int32]struct {
			name, reason string
			status       codes.Code
		}{
			0: {name: "account/Deposit"}, 7: {name: "account/method7"},
			1: {"account/Transfer", "INTERNAL", codes.Error},
		} {
			ctx, caller := otel.Tracer("test").Start(e.Context(), "caller")
			request := &cluster.GrainRequest{MethodIndex: index}
			_, err := e.running()[0].Request("ann", "account", request, WithTrace(ctx))
			if err != nil {
				e.Fatal(err)
			}
			more := map[attribute.Key]string{"error.type": want.reason}
			call := e.spanAfter(caller.SpanContext(), want.name, trace.SpanKindClient, more)
			turn := e.spanAfter(call.SpanContext, want.name, trace.SpanKindServer, more)
			if call.Status.Code != want.status || turn.Status.Code != want.status {
				e.Errorf("got %v and %v, want %v", call.Status, turn.Status, want)
			}
		}
	})
}
