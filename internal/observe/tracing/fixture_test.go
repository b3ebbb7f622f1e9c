package tracing_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

// secret is in each command, result and error of the tests.
const secret = "s3cret"

type notes = raftactor.Value[[]string, string, string]

func addNote(all *[]string, note string) (string, error) {
	if strings.HasPrefix(note, "bad") {
		return "", fmt.Errorf("invalid note %q", note)
	}
	*all = append(*all, note)
	return note, nil
}

var findNote = raftactor.NewQuery("find", func(all *[]string, note string) (bool, error) {
	return slices.Contains(*all, note), nil
})

// A fixture has three members, of which the first leads, and a program's setup of OpenTelemetry.
// That is global, so its tests do not run in parallel.
type fixture struct {
	*testing.T
	world     *simtest.World
	processes []*simtest.Process
	members   []*notes
	exporter  *tracetest.InMemoryExporter
	// traced has the caller's span.
	traced context.Context
}

func simulate(t *testing.T, test func(*fixture)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		f := &fixture{
			T: t, world: w, processes: w.Processes(3), exporter: tracetest.NewInMemoryExporter(),
		}
		otel.SetTracerProvider(sdk.NewTracerProvider(sdk.WithSyncer(f.exporter)))
		otel.SetTextMapPropagator(propagation.TraceContext{})
		f.traced, _ = otel.Tracer("test").Start(t.Context(), "caller")
		for _, p := range f.processes {
			f.members = append(f.members,
				f.closing(raftactor.Open(p.System, "notes", p.Options, addNote)))
		}
		f.prepare(f.members[0])
		f.must(f.members[0].TransferLeadership(t.Context(), 1))
		for _, m := range f.members {
			f.prepare(m)
		}
		test(f)
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) closing(v *notes, err error) *notes {
	f.Helper()
	f.must(err)
	f.Cleanup(func() { v.Close(context.Background()) })
	return v
}

// prepare opens the session of a value, and lets it find the leader, outside of a trace.
func (f *fixture) prepare(v *notes) {
	f.Helper()
	_, err := v.Propose(f.Context(), "first")
	f.must(err)
	time.Sleep(time.Second)
}

func (f *fixture) connect() *notes {
	v := f.closing(raftactor.Connect(f.world.System(), "notes", f.processes[0].Address,
		raftactor.Options{Insecure: true}, addNote))
	f.prepare(v)
	return v
}

// takeSpan returns the only span since the last call. It checks what holds for all spans.
func (f *fixture) takeSpan(name, outcome string) tracetest.SpanStub {
	f.Helper()
	spans := f.exporter.GetSpans()
	f.exporter.Reset()
	if len(spans) != 1 {
		f.Fatalf("got %d spans, want one of the name %q: %v", len(spans), name, spans)
	}
	s, caller := spans[0], trace.SpanContextFromContext(f.traced).SpanID()
	if s.Name != name || s.SpanKind != trace.SpanKindClient || s.Parent.SpanID() != caller {
		f.Errorf("got the %v span %q below %v, want the client span %q below %v", s.SpanKind,
			s.Name, s.Parent.SpanID(), name, caller)
	}
	operation, _, _ := strings.Cut(name, " ")
	for key, want := range map[attribute.Key]string{
		"db.system.name": "raftactor", "db.namespace": "notes", "db.operation.name": operation,
		"raftactor.group": "notes", "raftactor.outcome": outcome,
	} {
		if got := valueOf(s.Attributes, key); got != want {
			f.Errorf("%s has the %s %q, want %q", name, key, got, want)
		}
	}
	if text := fmt.Sprint(s.Attributes, s.Events, s.Status); strings.Contains(text, secret) {
		f.Errorf("%s has the user's data: %s", name, text)
	}
	return s
}

// valueOf returns "" for a missing attribute.
func valueOf(attributes []attribute.KeyValue, key attribute.Key) string {
	for _, a := range attributes {
		if a.Key == key {
			return a.Value.String()
		}
	}
	return ""
}

func eventsOf(s tracetest.SpanStub, name string) []sdk.Event {
	isOther := func(e sdk.Event) bool { return e.Name != name }
	return slices.DeleteFunc(slices.Clone(s.Events), isOther)
}
