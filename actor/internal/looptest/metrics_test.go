package looptest_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/alloctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A collector is what metrics are read with.
type collector struct {
	*sdkmetric.ManualReader
	provider *sdkmetric.MeterProvider
	system   *actor.ActorSystem
}

func newCollector() *collector {
	c := &collector{ManualReader: sdkmetric.NewManualReader()}
	c.provider = sdkmetric.NewMeterProvider(sdkmetric.WithReader(c))
	c.system = actor.NewActorSystem(actor.WithMetricProviders(c.provider),
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
	return c
}

// collect returns the exported metrics by name.
func (c *collector) collect(tb testing.TB) map[string]metricdata.Metrics {
	tb.Helper()
	var all metricdata.ResourceMetrics
	if err := c.Collect(context.Background(), &all); err != nil {
		tb.Fatal(err)
	}
	exported := map[string]metricdata.Metrics{}
	for _, scope := range all.ScopeMetrics {
		for _, m := range scope.Metrics {
			exported[m.Name] = m
		}
	}
	return exported
}

// values are those of an instrument by their attributes but the group, as in "code=INVALID member=1". Of a histogram
// they are the counts.
func (c *collector) values(tb testing.TB, name string) map[string]int64 {
	tb.Helper()
	values := map[string]int64{}
	add := func(attributes attribute.Set, value int64) {
		var key []string
		for _, a := range attributes.ToSlice() {
			if a.Key == "group" && a.Value.AsString() == "g" {
				continue
			}
			key = append(key, fmt.Sprintf("%s=%s", a.Key, a.Value.String()))
		}
		values[strings.Join(key, " ")] = value
	}
	switch data := c.collect(tb)[name].Data.(type) {
	case metricdata.Sum[int64]:
		for _, p := range data.DataPoints {
			add(p.Attributes, p.Value)
		}
	case metricdata.Gauge[int64]:
		for _, p := range data.DataPoints {
			add(p.Attributes, p.Value)
		}
	case metricdata.Histogram[float64]:
		for _, p := range data.DataPoints {
			add(p.Attributes, int64(p.Count))
		}
	}
	return values
}

func (c *collector) expect(tb testing.TB, name string, want map[string]int64) {
	tb.Helper()
	if got := c.values(tb, name); !maps.Equal(got, want) {
		tb.Errorf("%s: got %v, want %v", name, got, want)
	}
}

func newMeteredGroup(t *testing.T) (f *actortest.Fixture, c *collector, leader node.ID) {
	c = newCollector()
	f = actortest.NewFixtureIn(t, c.system, 1, 2, 3)
	f.SpawnFounders()
	return f, c, f.Elect()
}

func memberKey3(values func(id node.ID) int64) map[string]int64 {
	all := map[string]int64{}
	for id := node.ID(1); id <= 3; id++ {
		all[fmt.Sprintf("member=%d", id)] = values(id)
	}
	return all
}

// Gauges tell what the status tells, of every member at the moment of the collection.
func TestMetricsTellWhatTheStatusTells(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1, 2, 3)
	leader := spawnSleepless(f)
	f.Apply(leader, "a", "b")
	f.Ask(leader, &raftpb.Subscribe{})
	f.Settle()
	f.Hold(leader, "/applier")
	f.Propose(leader, "c")
	f.Settle()
	f.Pass(3)
	f.Hold(f.Others(leader)[0], "")
	f.Store(leader).Set(func(s *actortest.Store) {
		s.Slow, s.Pinned, s.DiskAdded = true, 12345, 54321
	})
	f.Propose(leader, "d")
	f.Pass(2)
	for name, of := range map[string]func(s *raftpb.Status) int64{
		"raftactor.term":          func(s *raftpb.Status) int64 { return int64(s.Term) },
		"raftactor.role":          func(s *raftpb.Status) int64 { return int64(s.Role) },
		"raftactor.commit.index":  func(s *raftpb.Status) int64 { return int64(s.CommitIndex) },
		"raftactor.applied.index": func(s *raftpb.Status) int64 { return int64(s.AppliedIndex) },
		"raftactor.apply.lag": func(s *raftpb.Status) int64 {
			return int64(s.CommitIndex - s.AppliedIndex)
		},
		"raftactor.stalled":        func(s *raftpb.Status) int64 { return s.StalledMs },
		"raftactor.subscribers":    func(s *raftpb.Status) int64 { return int64(s.Subscribers) },
		"raftactor.sessions":       func(s *raftpb.Status) int64 { return int64(s.Sessions) },
		"raftactor.unsynced":       func(s *raftpb.Status) int64 { return s.UnsyncedMs },
		"raftactor.storage.pinned": func(s *raftpb.Status) int64 { return s.PinnedBytes },
		"raftactor.disk.size":      (*raftpb.Status).GetDiskBytes,
		"raftactor.disk.free":      (*raftpb.Status).GetDiskFreeBytes,
	} {
		want := memberKey3(func(id node.ID) int64 { return of(f.Status(id)) })
		c.expect(t, name, want)
		distinct := slices.Compact(slices.Sorted(maps.Values(want)))
		if len(distinct) < 2 && !slices.Contains([]string{"raftactor.term", "raftactor.commit.index", "raftactor.sessions"}, name) {
			t.Errorf("%s: %v has no difference between members", name, want)
		}
	}
	lags := map[string]int64{}
	for _, id := range f.Others(leader) {
		lags[fmt.Sprintf("member=%d peer=%d", leader, id)] = int64(memberInfo(f, f.Status(leader),
			id).Lag)
	}
	c.expect(t, "raftactor.peer.lag", lags)

	messages, bytes := map[string]int64{}, map[string]int64{}
	for id := node.ID(1); id <= 3; id++ {
		q := f.Status(id).Queues
		for name, n := range map[string]uint64{
			"request": q.Requests, "peer": q.PeerMessages, "pending": q.Pending, "log": q.LogRecords, "event": q.Events,
		} {
			messages[fmt.Sprintf("member=%d queue=%s", id, name)] = int64(n)
		}
		for name, n := range map[string]uint64{
			"request": q.RequestBytes, "peer": q.PeerBytes, "pending": q.PendingBytes,
			"uncommitted": q.UncommittedBytes, "unapplied": q.UnappliedBytes,
		} {
			bytes[fmt.Sprintf("member=%d queue=%s", id, name)] = int64(n)
		}
	}
	c.expect(t, "raftactor.queue.messages", messages)
	c.expect(t, "raftactor.queue.bytes", bytes)
}

func TestProposalsAreMeasuredWhereTheyAreAnswered(t *testing.T) {
	f, c, leader := newMeteredGroup(t)
	f.Apply(leader, "a", "b", "c")
	actortest.Done[*raftpb.Answer](f, leader, &raftpb.Query{})
	follower := f.Others(leader)[0]
	f.Ask(follower, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	f.Settle()
	c.expect(t, "raftactor.proposal.duration", map[string]int64{fmt.Sprintf("member=%d", leader): 3})
	data := c.collect(t)["raftactor.proposal.duration"].Data.(metricdata.Histogram[float64])
	if sum := data.DataPoints[0].Sum; sum <= 0 || sum > 60 {
		t.Errorf("three took %v s", sum)
	}
}

func TestSyncsAreMeasured(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1)
	f.SpawnFounders()
	f.Elect()
	measured := func() int64 { return c.values(t, "raftactor.sync.duration")["member=1"] }
	before := measured()
	f.Apply(1, "a")
	if got := measured(); got != before+1 { // done at once
		t.Errorf("%d syncs are measured, want 1", got-before)
	}
	f.Store(1).Slow = true
	for range 3 {
		f.Propose(1, "b")
		f.Settle()
	}
	if got := measured(); got != before+1 {
		t.Errorf("%d syncs are measured, and one is done", got-before)
	}
	f.Store(1).Complete(3) // by one report
	f.Settle()
	if got := measured(); got != before+4 {
		t.Errorf("%d syncs are measured, want 4", got-before)
	}
	data := c.collect(t)["raftactor.sync.duration"].Data.(metricdata.Histogram[float64])
	if sum := data.DataPoints[0].Sum; sum <= 0 || sum > 60 {
		t.Errorf("they took %v s", sum)
	}
}

// What a follower passes on is the leader's, which answers it.
func TestWhatIsForwardedIsMeasuredOnce(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1, 2)
	f.Configure = func(cfg *config.Config) { cfg.PendingMax = 1 }
	f.SpawnFounders()
	leader := f.Elect()
	follower := f.Others(leader)[0]
	f.Apply(follower, "a")
	f.Pass(1) // the leader drops the acknowledged results
	f.Hold(leader, "/applier")
	f.Propose(leader, "b")
	f.Settle()
	in := f.Ask(follower, &raftpb.Propose{})
	f.Settle()
	f.Rejected(in, raftpb.Code_OVERLOADED, raftpb.Outcome_NOT_APPLIED)
	c.expect(t, "raftactor.proposal.duration", map[string]int64{fmt.Sprintf("member=%d", leader): 1})
	c.expect(t, "raftactor.rejections", map[string]int64{fmt.Sprintf("code=OVERLOADED member=%d", leader): 1})
}

func TestChangesOfTheLeaderAreCounted(t *testing.T) {
	f, c, leader := newMeteredGroup(t)
	c.expect(t, "raftactor.leader.changes", memberKey3(func(node.ID) int64 { return 1 }))
	next := f.Others(leader)[0]
	actortest.Done[*raftpb.LeadershipTransferred](f, leader,
		&raftpb.TransferLeadership{Target: uint64(next)})
	f.Pass(3)
	c.expect(t, "raftactor.leader.changes", memberKey3(func(node.ID) int64 { return 2 }))
}

// Every Rejected of a member counts once, from whichever goroutine it comes.
func TestRejectionsAreCountedByCode(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1, 2)
	f.Configure = func(cfg *config.Config) {
		cfg.CommandBytesMax, cfg.RequestsMax, cfg.PendingMax = 10, 2, 3
	}
	f.SpawnFounders()
	leader := f.Elect()
	other := f.Others(leader)[0]
	f.Machines[leader].OnQuery = func([]byte) error { return fmt.Errorf("no") }
	key := func(code raftpb.Code) string { return fmt.Sprintf("code=%v member=%d", code, leader) }
	want := map[string]int64{}
	turned := func(code raftpb.Code, count int64) {
		t.Helper()
		want[key(code)] += count
		c.expect(t, "raftactor.rejections", want)
	}

	f.Ask(leader, &raftpb.Propose{Sequence: 1})
	f.Ask(leader, "what")
	f.Settle()
	turned(raftpb.Code_INVALID, 2)
	f.Ask(leader, &raftpb.Propose{Command: make([]byte, 11)})
	f.Settle()
	turned(raftpb.Code_TOO_LARGE, 1)
	f.Ask(leader, &raftpb.Query{Consistency: raftpb.Consistency_LOCAL})
	f.Settle()
	turned(raftpb.Code_QUERY_FAILED, 1)
	for range 5 { // by the mailbox
		f.Propose(leader, "a")
	}
	f.Settle()
	turned(raftpb.Code_OVERLOADED, 3)
	f.Network.Isolate(other, leader)
	for range 5 { // by the raft actor, of which it takes three
		f.Ask(leader, &raftpb.Propose{TimeoutMs: 100})
		f.Settle()
	}
	turned(raftpb.Code_OVERLOADED, 2)
	f.Pass(4)
	turned(raftpb.Code_DEADLINE, 3)
	f.Ask(leader, &raftpb.Propose{})
	f.Settle()
	f.Hold(leader, "/applier")
	f.System.Root.Stop(f.PIDs[leader])
	f.Run()
	turned(raftpb.Code_STOPPED, 1)
	f.Ask(leader, &raftpb.GetStatus{}) // without a turn
	turned(raftpb.Code_STOPPED, 1)
}

func TestSnapshotsAreCounted(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1)
	f.Configure = func(cfg *config.Config) { cfg.RetainEntries = -1 }
	f.SpawnFounders()
	f.Apply(f.Elect(), "a")
	actortest.Done[*raftpb.SnapshotTaken](f, 1, &raftpb.TakeSnapshot{})
	f.SpawnJoiner(2, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, 1, actortest.AddLearner(2, ""))
	f.Pass(20)
	c.expect(t, "raftactor.snapshot.taken", map[string]int64{"member=1": 1, "member=2": 0})
	c.expect(t, "raftactor.snapshot.sent", map[string]int64{"member=1": 1, "member=2": 0})
	c.expect(t, "raftactor.snapshot.installed", map[string]int64{"member=1": 0, "member=2": 1})
}

func TestWhatIsDroppedIsCounted(t *testing.T) {
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1, 2, 3)
	f.Configure = func(cfg *config.Config) { cfg.PeerBytesMax = 2000 }
	f.SpawnFounders()
	leader := f.Elect()
	held := f.Others(leader)[0]
	f.Hold(held, "")
	f.Pass(50)
	dropped := f.Status(held).Queues.PeerDropped
	if dropped == 0 {
		t.Fatal("nothing was dropped")
	}
	want := map[string]int64{"member=1": 0, "member=2": 0, "member=3": 0}
	want[fmt.Sprintf("member=%d", held)] = int64(dropped)
	c.expect(t, "raftactor.peer.dropped", want)
}

// A member that has stopped is not observed any more, and one that is spawned again is observed once.
func TestAMemberIsObservedWhileItIsThere(t *testing.T) {
	f, c, leader := newMeteredGroup(t)
	f.Apply(leader, "a")
	for range 3 {
		stopped := f.Others(leader)[0]
		key := fmt.Sprintf("member=%d", stopped)
		f.Hold(stopped, "/applier")
		f.System.Root.Stop(f.PIDs[stopped])
		f.Run() // in the network
		if got, there := c.values(t, "raftactor.term")[key]; there {
			t.Errorf("a member that is stopping is observed: %d", got)
		}
		clear(f.Held)
		f.Settle()
		f.ExpectGone(stopped)
		if got, there := c.values(t, "raftactor.queue.messages")[key+" queue=request"]; there {
			t.Errorf("a member that has stopped is observed: %d", got)
		}
		f.Spawn(stopped, &actortest.Journal{})
		f.Pass(5)
		c.expect(t, "raftactor.term", memberKey3(func(id node.ID) int64 {
			return int64(f.Status(id).Term)
		}))
		// Sums would show it if one were observed twice.
		f.Hold(stopped, "")
		f.Propose(stopped, "b")
		if got := c.values(t, "raftactor.queue.messages")[key+" queue=request"]; got != 1 {
			t.Errorf("%d requests wait, want 1", got)
		}
		clear(f.Held)
		f.Settle()
	}
	for _, shard := range f.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, pid := range shard.Keys() {
			if strings.Contains(pid, "/meter/") != slices.ContainsFunc([]node.ID{1, 2, 3},
				func(id node.ID) bool {
					return strings.HasPrefix(pid, actorname.MemberName("g", id)+"/meter/")
				}) {
				t.Errorf("%s is left", pid)
			}
		}
	}
}

// countingProvider counts the callbacks that are registered.
type countingProvider struct {
	metric.MeterProvider
	callbacks int
}

type countingMeter struct {
	metric.Meter
	provider *countingProvider
}

type countingRegistration struct {
	metric.Registration
	provider *countingProvider
}

func (p *countingProvider) Meter(name string, options ...metric.MeterOption) metric.Meter {
	return countingMeter{p.MeterProvider.Meter(name, options...), p}
}

func (m countingMeter) RegisterCallback(f metric.Callback, of ...metric.Observable) (metric.Registration, error) {
	m.provider.callbacks++
	r, err := m.Meter.RegisterCallback(f, of...)
	return countingRegistration{r, m.provider}, err
}

func (r countingRegistration) Unregister() error {
	r.provider.callbacks--
	return r.Registration.Unregister()
}

// The provider outlives the members, and would keep all that a callback refers to.
func TestAMemberThatHasStoppedLeavesNoCallback(t *testing.T) {
	p := &countingProvider{MeterProvider: noop.NewMeterProvider()}
	f := actortest.NewFixtureIn(t, actor.NewActorSystem(actor.WithMetricProviders(p),
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })), 1)
	f.SpawnFounders()
	f.Elect()
	before := p.callbacks
	for range 3 {
		f.Stop(1)
		f.Spawn(1, &actortest.Journal{})
		f.Settle()
	}
	if before == 0 || p.callbacks != before {
		t.Errorf("%d callbacks are registered, want %d, of the one member", p.callbacks, before)
	}
}

// A provider holds locks while it collects, for as long as a callback takes.
func TestACollectionThatHangsHoldsNobodyUp(t *testing.T) {
	c := newCollector()
	g := actortest.NewRealGroupIn(t, c.system, 3)
	g.Propose(g.Leader(), "a")
	collecting, release := make(chan struct{}), make(chan struct{})
	meter := c.provider.Meter("another")
	gauge, err := meter.Int64ObservableGauge("hangs")
	if err != nil {
		t.Fatal(err)
	}
	hang := func(context.Context, metric.Observer) error { close(collecting); <-release; return nil }
	if _, err := meter.RegisterCallback(hang, gauge); err != nil {
		t.Fatal(err)
	}
	collected := make(chan struct{})
	go func() {
		defer close(collected)
		var all metricdata.ResourceMetrics
		_ = c.Collect(context.Background(), &all)
	}()
	<-collecting
	for id := node.ID(1); id <= 3; id++ {
		g.Stop(id)
		g.Spawn(id)
	}
	g.Propose(g.Leader(), "b")
	close(release)
	<-collected
}

// Without a provider there are no allocations or actors.
func TestMetricsCostNothingWithoutAProvider(t *testing.T) {
	var v stats.Member
	c := &request.Request{Kind: request.Propose, Admitted: 1}
	rejected := request.Reply{Rejected: reject.Overloaded("no room")}
	n := alloctest.PerRun(100, func() {
		c.RecordReceived(&v)
		c.RecordAnswered(request.Reply{})
		c.RecordAnswered(rejected)
		v.Count(stats.LeaderChanges)
		v.RecordSync(0, v.SyncDone(1))
		new(stats.Meter).Stop()
	})
	if n > 0 {
		t.Errorf("%v allocations", n)
	}
	f, _ := actortest.NewGroup(t)
	for _, shard := range f.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, pid := range shard.Keys() {
			if strings.Contains(pid, "meter") {
				t.Errorf("%s is there", pid)
			}
		}
	}
}

// BenchmarkMetrics is what a proposal pays for being counted and measured.
func BenchmarkMetrics(b *testing.B) {
	for _, name := range []string{"none", "otel"} {
		b.Run(name, func(b *testing.B) {
			var v stats.Member
			if name == "otel" {
				meter := stats.Meter{
					Provider: newCollector().provider, Group: "g", ID: 1, Stats: &v,
					Registry: new(stats.Registry),
					Status:   func() *raftpb.Status { return nil },
				}
				if err := meter.Start(); err != nil {
					b.Fatal(err)
				}
			}
			c := &request.Request{Kind: request.Propose}
			b.ReportAllocs()
			for b.Loop() {
				c.RecordReceived(&v)
				c.RecordAnswered(request.Reply{})
			}
		})
	}
}

// The table in docs/reference/metrics.md has the name, kind, unit and attributes of each exported
// metric. Package remote has a test for the rows of its own.
func TestTheTableOfMetricsIsTrue(t *testing.T) {
	sampletest.SkipIfQuick(t)
	text, err := os.ReadFile("../../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	row := regexp.MustCompile(
		"(?m)^\\| `(raftactor\\.[a-z_.]+)` \\| ([a-z- ]+) \\| `?(.*?)`? \\| (.*?) \\|")
	documented := map[string]string{}
	for _, m := range row.FindAllStringSubmatch(string(text), -1) {
		if !strings.HasPrefix(m[1], "raftactor.link.") && !strings.HasPrefix(m[1], "raftactor.tls.") {
			documented[m[1]] = strings.Join(m[2:], " | ")
		}
	}
	exported := map[string]string{}
	for name, m := range everythingExported(t) {
		kind, attributes := described(t, m)
		exported[name] = strings.Join([]string{kind, m.Unit, attributes}, " | ")
	}
	for name := range maps.Keys(exported) {
		if documented[name] != exported[name] {
			t.Errorf("%s: documented as %q, exported as %q", name, documented[name], exported[name])
		}
	}
	for name := range documented {
		if _, ok := exported[name]; !ok {
			t.Errorf("%s is documented and not exported", name)
		}
	}
	for code, name := range raftpb.Code_name {
		if documents := strings.Contains(string(text), "`"+name+"`"); code != 0 && !documents {
			t.Errorf("the code %s is not named", name)
		}
	}
}

// everythingExported has each instrument measure something.
func everythingExported(t *testing.T) map[string]metricdata.Metrics {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 40))
	c := newCollector()
	f := actortest.NewFixtureIn(t, c.system, 1, 2, 3)
	logger := hclog.New(&hclog.LoggerOptions{Output: writerFunc(func(p []byte) (int, error) { return len(p), nil }), Level: hclog.Trace})
	f.Configure = func(cfg *config.Config) {
		cfg.RetainEntries, cfg.PeerBytesMax, cfg.Logger = -1, 100_000, logger
	}
	f.SpawnFounders()
	leader := f.Elect()
	f.Held[queueOf(f, leader, "log")] = true
	for f.Status(leader).Queues.NoticesDropped == 0 {
		f.Apply(leader, "a")
	}
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, ""))
	f.Pass(20)
	f.Ask(leader, "what")
	f.Settle()
	f.Hold(4, "")
	for f.Status(4).Queues.PeerDropped == 0 { // it has the problem STALLED by then
		f.Pass(1)
	}
	return c.collect(t)
}

// described is the kind of an instrument, and the names of its attributes.
func described(t *testing.T, m metricdata.Metrics) (kind, attributes string) {
	keys := map[string]bool{}
	add := func(set attribute.Set) {
		for _, a := range set.ToSlice() {
			keys[strconv.Quote(string(a.Key))] = true
		}
	}
	switch data := m.Data.(type) {
	case metricdata.Sum[int64]:
		kind = "counter"
		if !data.IsMonotonic {
			kind = "up-down counter"
		}
		for _, p := range data.DataPoints {
			add(p.Attributes)
		}
	case metricdata.Gauge[int64]:
		kind = "gauge"
		for _, p := range data.DataPoints {
			add(p.Attributes)
		}
	case metricdata.Histogram[float64]:
		kind = "histogram"
		for _, p := range data.DataPoints {
			add(p.Attributes)
		}
	case metricdata.Sum[float64]: // of the whole system
		return "counter", ""
	default:
		t.Fatalf("%s is a %T", m.Name, data)
	}
	own := slices.DeleteFunc(slices.Sorted(maps.Keys(keys)), func(key string) bool { return key == `"group"` || key == `"member"` })
	isOfProcess := strings.HasPrefix(m.Name, "raftactor.memory.")
	if !isOfProcess && len(keys) != len(own)+2 {
		t.Errorf("%s lacks group or member: %v", m.Name, keys)
	}
	return kind, strings.ReplaceAll(strings.Join(own, ", "), `"`, "`")
}

// A copy of a forwarded request that does not fit is not rejected: the first one is being executed,
// or was rejected.
func TestARefusedCopyOfAForwardIsNotMeasured(t *testing.T) {
	var counters stats.Member
	f := actortest.NewForward(&raftpb.Propose{}, func(proto.Message) {})
	for range 3 {
		request.RejectUnqueued(&counters, f)
	}
	if n := counters.Overloaded.Load(); n != 1 {
		t.Errorf("%d refusals are counted, want 1", n)
	}
}
