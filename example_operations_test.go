// These examples run a group in production: its processes, upgrades, metrics and traces.

package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/loopback"
)

// freeAddress stands for an address such as "db1:7001".
func freeAddress() string {
	address, err := loopback.Address()
	if err != nil {
		panic(err)
	}
	return address
}

// Each actor system stands for a process. Outside a test, set TLS instead of Insecure, and Dir
// instead of InMemory.
func ExampleConnect() {
	ctx, address := context.Background(), freeAddress()
	options := raftactor.Options{Founders: "1=" + address, Insecure: true, InMemory: true}
	member, err := raftactor.Open(newSystem(), "bank", options, apply)
	if err != nil {
		panic(err)
	}
	defer member.Close(ctx)

	client, err := raftactor.Connect(newSystem(), "bank", address,
		raftactor.Options{Insecure: true}, apply)
	if err != nil {
		panic(err)
	}
	defer client.Close(ctx)
	fmt.Println(client.Propose(ctx, transfer{"ann", "bob", 30}))
	// Output: 70 <nil>
}

// A member in production has a directory and a certificate.
func ExampleOpen_threeProcesses() {
	system := newSystem()
	v, err := raftactor.Open(system, "bank", raftactor.Options{
		ID:       1, // 2 and 3 in the other processes
		Founders: "1=db1:7001,2=db2:7001,3=db3:7001",
		Dir:      "/var/lib/bank",
		TLS:      "certs/db1",
	}, apply)
	check(err)
	defer v.Close(context.Background())
}

// A client in production knows several addresses, so that it can start while a member is down.
func ExampleConnect_tls() {
	system := newSystem()
	v, err := raftactor.Connect(system, "bank", "db1:7001,db2:7001,db3:7001", raftactor.Options{
		TLS:    "certs/client",
		Limits: raft.Limits{RequestTimeout: time.Minute}, // the longest outage that Ask waits for
	}, apply)
	check(err)
	defer v.Close(context.Background())
}

// A process opens the groups that it had before its restart, and two new ones.
func ExampleStoredGroups() {
	dir, err := os.MkdirTemp("", "tenants")
	check(err)
	defer os.RemoveAll(dir)
	ctx, system, options := context.Background(), newSystem(), raftactor.Options{Dir: dir}

	stored, err := raftactor.StoredGroups(system, options)
	check(err)
	tenants := map[string]*raftactor.Value[bank, transfer, int]{}
	for _, name := range append(stored, "ann", "bob") {
		if tenants[name] == nil {
			tenants[name], err = raftactor.Open(system, name, options, apply)
			check(err)
		}
	}
	defer tenants["ann"].Close(ctx)
	fmt.Println(tenants["bob"].Delete(ctx), raftactor.Groups(system))
	// Output: <nil> [ann]
}

// A process passes its leaderships on before it stops, so that the others need no election.
func ExampleDrain() {
	ctx := context.Background()
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", freeAddress(), freeAddress(), freeAddress())
	systems := []*actor.ActorSystem{newSystem(), newSystem(), newSystem()}
	var members []*raftactor.Value[bank, transfer, int]
	for k, system := range systems {
		options := raftactor.Options{
			ID: uint64(k + 1), Founders: founders, Insecure: true, InMemory: true,
		}
		v, err := raftactor.Open(system, "bank", options, apply)
		if err != nil {
			panic(err)
		}
		defer v.Close(ctx)
		members = append(members, v)
	}
	fmt.Println(members[0].Propose(ctx, transfer{"ann", "bob", 30}))

	fmt.Println(raftactor.Drain(ctx, systems[0]), members[0].Close(ctx))
	fmt.Println(members[1].Propose(ctx, transfer{"ann", "bob", 30}))
	// Output:
	// 70 <nil>
	// <nil> <nil>
	// 40 <nil>
}

// The function would read the accounts from the system that the group replaces.
func ExampleNewImport() {
	ctx, system := context.Background(), newSystem()
	accounts := raftactor.NewImport(func(b *bank) (raft.Index, error) {
		b.Accounts = map[string]int{"ann": 1000, "bob": 5}
		return 4711, nil // the highest revision in the data, or 0
	})
	v, err := raftactor.Open(system, "bank", raftactor.Options{Import: accounts}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	fmt.Println(v.Propose(ctx, transfer{"ann", "bob", 30}))
	// Output: 970 <nil>
}

// votersMin is the smallest group that survives a failure.
const votersMin = 3

// removeDeadVoters has the leader remove each voter that has been silent for the grace period.
// Call it in every process. The period must be far longer than a restart, such as an hour.
func removeDeadVoters(v *raftactor.Value[int, int, int], grace time.Duration) error {
	_, err := v.WhileLeading(func(l *raftactor.Leadership[int, int]) *actor.Props {
		return actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *actor.Started, *actor.ReceiveTimeout:
				status, err := v.Status(l.Context())
				if id, ok := deadVoter(status, grace); ok {
					err = v.Remove(l.Context(), id) // it ends with the leadership
				}
				if err != nil && l.Context().Err() == nil {
					ctx.Logger().Warn("removing a dead voter failed", "error", err)
				}
				ctx.SetReceiveTimeout(grace / 10)
			}
		})
	})
	return err
}

// deadVoter returns a silent voter in a leader's status, if the group can spare one.
func deadVoter(status *raft.Status, grace time.Duration) (id uint64, ok bool) {
	if voters := votersIn(status); len(voters) > votersMin {
		for _, m := range voters {
			if m.Contact == raft.MemberInfo_UNREACHABLE && m.LastContactMs > grace.Milliseconds() {
				return m.Id, true
			}
		}
	}
	return 0, false
}

func votersIn(status *raft.Status) []*raft.MemberInfo {
	isLearner := func(m *raft.MemberInfo) bool { return !m.Voter }
	return slices.DeleteFunc(slices.Clone(status.GetMembers()), isLearner)
}

// Remove also works on a follower, so only the leader may decide that a member is dead.
func ExampleValue_WhileLeading_removeDeadMembers() {
	ctx := context.Background()
	keep := func(*int, int) (int, error) { return 0, nil }
	members, err := raftactor.OpenLocal(actor.NewActorSystem(), "n", 4, raftactor.Options{}, keep)
	if err != nil {
		panic(err)
	}
	for _, v := range members {
		defer v.Close(ctx)
		if err := v.Read(ctx, func(*int) {}); err != nil {
			panic(err)
		}
	}
	if err := members[3].Close(ctx); err != nil {
		panic(err)
	}
	for _, v := range members[:3] {
		if err := removeDeadVoters(v, 300*time.Millisecond); err != nil {
			panic(err)
		}
	}
	for range time.Tick(10 * time.Millisecond) {
		status, err := members[0].Status(ctx)
		if err != nil {
			panic(err)
		}
		if voters := votersIn(status); len(voters) < len(members) {
			fmt.Println(len(voters), "voters remain")
			break
		}
	}
	// Output: 3 voters remain
}

const capacity = 10

var errSoldOut = errors.New("sold out")

type hall struct{ Sold, Meals int }

// Version 1 of the program sells more seats than the hall has.
type oldBooking struct{ Seats int }

func oldBook(h *hall, b oldBooking) (int, error) {
	h.Sold += b.Seats
	return h.Sold, nil
}

// Version 2 fixes that, and also sells meals.
type booking struct {
	raftactor.Meta
	Seats    int
	Meals    []string // new in version 2
	Activate uint32   // the version to switch to
}

func (b booking) MinVersion() uint32 {
	if b.Meals != nil { // not len(b.Meals) > 0
		return max(2, b.Activate)
	}
	return max(1, b.Activate) // the old program's Version, which is 0 if it has set none
}

func book(h *hall, b booking) (int, error) {
	if b.Version >= 2 && b.Seats > max(capacity-h.Sold, 0) { // the fix
		return 0, errSoldOut
	}
	h.Sold += b.Seats
	h.Meals += len(b.Meals)
	return h.Sold, nil
}

// A deployment takes three steps: a canary, the other members, and the command that activates the
// fix. Each actor system stands for a process.
func ExampleVersionedCommand() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "hall")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", freeAddress(), freeAddress(), freeAddress())
	options := func(id uint64, version uint32) raftactor.Options {
		return raftactor.Options{
			ID: id, Founders: founders, Dir: fmt.Sprint(dir, "/", id), Insecure: true,
			Version: version,
		}
	}
	old := map[uint64]*raftactor.Value[hall, oldBooking, int]{}
	for id := uint64(1); id <= 3; id++ {
		old[id], err = raftactor.Open(actor.NewActorSystem(), "hall", options(id, 1), oldBook)
		if err != nil {
			panic(err)
		}
	}
	fmt.Println(old[1].Propose(ctx, oldBooking{Seats: capacity}))
	upgrade := func(id uint64) *raftactor.Value[hall, booking, int] {
		if err := old[id].Close(ctx); err != nil {
			panic(err)
		}
		v, err := raftactor.Open(actor.NewActorSystem(), "hall", options(id, 2), book)
		if err != nil {
			panic(err)
		}
		if err := v.Read(ctx, func(*hall) {}); err != nil { // it has caught up
			panic(err)
		}
		return v
	}

	// The canary serves beside the old members, and behaves as they do.
	v := upgrade(1)
	fmt.Println(v.Propose(ctx, booking{Seats: 1}))

	// All members have the fix now, but it is still off, and a rollback is possible.
	second, third := upgrade(2), upgrade(3)
	defer second.Close(ctx)
	defer third.Close(ctx)
	defer v.Close(ctx) // first, while it has a quorum
	fmt.Println(v.Propose(ctx, booking{Seats: 1}))

	_, err = v.Propose(ctx, booking{Activate: 2})
	if err != nil {
		panic(err)
	}
	fmt.Println(v.Propose(ctx, booking{Seats: 1}))
	// Output:
	// 10 <nil>
	// 11 <nil>
	// 12 <nil>
	// 0 sold out
}

// The members of an actor system export metrics to its meter provider.
func Example_metrics() {
	add := func(total *int, n int) (int, error) {
		*total += n
		return *total, nil
	}
	ctx, reader := context.Background(), metric.NewManualReader() // or an exporter's reader
	provider := metric.NewMeterProvider(metric.WithReader(reader))
	otel.SetMeterProvider(provider) // otherwise protoactor-go of 2024 frees no stopped actor
	system := actor.NewActorSystem(actor.WithMetricProviders(provider))
	counter, err := raftactor.Open(system, "counter", raftactor.Options{}, add)
	if err != nil {
		panic(err)
	}
	defer counter.Close(ctx)
	if _, err := counter.Propose(ctx, 5); err != nil {
		panic(err)
	}
	for { // the instruments appear soon after the start
		var all metricdata.ResourceMetrics
		if err := reader.Collect(ctx, &all); err != nil {
			panic(err)
		}
		for _, scope := range all.ScopeMetrics {
			for _, m := range scope.Metrics {
				if m.Name == "raftactor.role" {
					fmt.Println(m.Name, m.Data.(metricdata.Gauge[int64]).DataPoints[0].Value)
					return
				}
			}
		}
	}
	// Output: raftactor.role 3
}

// A proposal becomes a child of the span in its context.
func Example_tracing() {
	exporter := tracetest.NewInMemoryExporter() // a service has an exporter for its collector
	provider := trace.NewTracerProvider(trace.WithBatcher(exporter))
	otel.SetTracerProvider(provider)
	otel.SetTextMapPropagator(propagation.TraceContext{})

	counter, err := raftactor.Open(newSystem(), "counter", raftactor.Options{}, add)
	check(err)
	ctx, span := otel.Tracer("shop").Start(context.Background(), "checkout")
	total, err := counter.Propose(ctx, 5)
	span.End()

	fmt.Println(total, err, counter.Close(ctx), provider.ForceFlush(ctx))
	for _, s := range exporter.GetSpans() {
		fmt.Println(s.Name)
	}
	// Output:
	// 5 <nil> <nil> <nil>
	// propose counter
	// checkout
}

// continueTrace gives a message without a trace the trace of the actor's present message.
func continueTrace(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, to *actor.PID, e *actor.MessageEnvelope) {
		if from := ctx.MessageHeader(); from != nil && e.GetHeader("traceparent") == "" {
			for _, key := range []string{"traceparent", "tracestate", "baggage"} {
				if value := from.Get(key); value != "" {
					e.SetHeader(key, value)
				}
			}
		}
		next(ctx, to, e)
	}
}

// The middleware continueTrace carries a trace through the callback of Ask.
func Example_traceInACallback() {
	system, parents := newSystem(), make(chan string)
	orders, err := raftactor.Open(system, "orders", raftactor.Options{}, add)
	check(err)
	defer orders.Close(context.Background())
	mailer := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "mail" {
			parents <- ctx.MessageHeader().Get("traceparent")
		}
	}))
	shop := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "order" {
			orders.Ask(ctx, 1, func(_ int, err error) {
				check(err)
				ctx.Send(mailer, "mail")
			})
		}
	}, actor.WithSenderMiddleware(continueTrace)))

	order := &actor.MessageEnvelope{Message: "order"}
	order.SetHeader("traceparent", "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01")
	system.Root.Send(shop, order)
	fmt.Println(<-parents)
	// Output:
	// 00-0123456789abcdef0123456789abcdef-0123456789abcdef-01
}
