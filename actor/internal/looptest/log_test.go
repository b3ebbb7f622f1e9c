package looptest_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/alloctest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// logTo has members log lines without their time.
func logTo(f *actortest.Fixture, out *bytes.Buffer, level hclog.Level) {
	logger := hclog.New(&hclog.LoggerOptions{Output: out, Level: level, DisableTime: true})
	f.Configure = func(c *config.Config) { c.Logger = logger }
}

func TestLogsTellWhatHappens(t *testing.T) {
	for level, want := range map[hclog.Level][]string{
		hclog.Trace: {"[TRACE] raft: sent", "[DEBUG] raft: role changed", "[INFO]  raft: role changed"},
		hclog.Debug: {"[DEBUG] raft: role changed", "role=candidate", "role=leader", "leader " +
			"changed", "group bootstrapped"},
		hclog.Info: {"[INFO]  raft: role changed", "role=leader", "leader changed", "group " +
			"bootstrapped"},
	} {
		t.Run(level.String(), func(t *testing.T) {
			var out bytes.Buffer
			f := actortest.NewFixture(t, 1, 2, 3)
			logTo(f, &out, level)
			f.SpawnFounders()
			f.Elect()
			for _, text := range want {
				if !strings.Contains(out.String(), text) {
					t.Errorf("%q is missing in:\n%s", text, out.String())
				}
			}
			if level == hclog.Info && strings.Contains(out.String(), "candidate") {
				t.Errorf("more than asked for:\n%s", out.String())
			}
		})
	}
}

// Whatever happens, and however much is logged: no command, question, result or state is.
func TestContentsAreNeverLogged(t *testing.T) {
	var out bytes.Buffer
	f := actortest.NewFixture(t, 1, 2, 3)
	logger := hclog.New(&hclog.LoggerOptions{Output: &out, Level: hclog.Trace, DisableTime: true})
	f.Configure = func(c *config.Config) { c.Logger, c.RetainEntries = logger, -1 }
	f.SpawnFounders()
	leader := f.Elect()
	f.Apply(leader, "secret")
	actortest.Done[*raftpb.Answer](f, leader, &raftpb.Query{Payload: []byte("secret")})
	actortest.Done[*raftpb.SnapshotTaken](f, leader, &raftpb.TakeSnapshot{})
	f.SpawnJoiner(4, &actortest.Journal{})
	actortest.Done[*raftpb.MembersChanged](f, leader, actortest.AddLearner(4, ""))
	f.Pass(20)
	for id := node.ID(1); id <= 3; id++ {
		f.Machines[id].OnApply = func(machine.Command) error { return errors.New("no") }
	}
	f.Propose(leader, "secret")
	f.Pass(5)
	text := out.String()
	for _, want := range []string{
		"type=AppendEntries", "entries=1", "type=InstallSnapshot", "type=SnapshotChunk", "type=SnapshotAck",
		"type=RequestVoteReply", "granted=true", "[ERROR]",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q was not logged", want)
		}
	}
	for _, secret := range []string{"secret", fmt.Sprint([]byte("secret")), fmt.Sprintf("%x", "secret")} {
		if strings.Contains(text, secret) {
			t.Errorf("%q was logged", secret)
		}
	}
}

// Messages are constant and in lower case, keys in kebab case, and everything names its group and member.
func TestLogsKeepTheirForm(t *testing.T) {
	var out bytes.Buffer
	f := actortest.NewFixture(t, 1, 2, 3)
	logTo(f, &out, hclog.Trace)
	f.SpawnFounders()
	f.Apply(f.Elect(), "a")
	line := regexp.MustCompile(`^\[[A-Z]+\] +raft: [a-z' ]+: group=g member=[123]( [a-z-]+=("[^"]*"|[^" ]+))*$`)
	for text := range strings.SplitSeq(strings.TrimSpace(out.String()), "\n") {
		if !line.MatchString(text) {
			t.Errorf("logged %q", text)
		}
	}
}

// A logger that blocks for ever, like a pipe without a reader, loses the member's records, and has
// no other effect.
func TestALoggerThatBlocksForEverHoldsNobodyUp(t *testing.T) {
	sampletest.SkipIfQuick(t)
	g := actortest.NewRealGroup(t, 3)
	release := make(chan struct{})
	logger := hclog.New(&hclog.LoggerOptions{
		Level: hclog.Trace, Output: writerFunc(func(p []byte) (int, error) { <-release; return len(p), nil }),
	})
	g.Configure = func(c *config.Config) { c.Logger = logger }
	for id := node.ID(1); id <= 3; id++ {
		g.Stop(id)
		g.Spawn(id)
	}
	leader := g.Leader()
	for g.Status(leader).Queues.NoticesDropped == 0 {
		g.Propose(leader, "a")
	}
	if waiting := g.Status(leader).Queues.LogRecords; waiting > async.QueueMax+10 {
		t.Errorf("%d records wait", waiting)
	}
	g.Stop(leader)
	if next := g.Leader(); next == leader {
		t.Errorf("%d leads, which has stopped", next)
	}
	close(release)
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// When a blocked logger continues, it receives the records in order, and the number of missing
// ones.
func TestRecordsThatAreMissingAreTold(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	var out bytes.Buffer
	f := actortest.NewFixture(t, 1)
	logger := hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true})
	f.Configure = func(c *config.Config) {
		// each change of members reads all earlier ones in the log
		c.Logger, c.SnapshotEntries, c.RetainEntries = logger, 100, 20
	}
	f.SpawnFounders()
	f.Elect()
	out.Reset()
	log := queueOf(f, 1, "log")
	f.Held[log] = true
	for changes := range async.QueueMax + 100 {
		change := actortest.AddLearner(7, "")
		if changes%2 == 1 {
			change = &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: 7}
		}
		actortest.Done[*raftpb.MembersChanged](f, 1, change)
	}
	s := f.Status(1)
	if s.Queues.LogRecords != async.QueueMax || s.Queues.NoticesDropped != 100 || out.Len() > 0 {
		t.Fatalf("%d records wait, and %d were dropped", s.Queues.LogRecords, s.Queues.NoticesDropped)
	}
	delete(f.Held, log)
	f.Settle()
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if want := "[WARN]  raft: log records dropped: group=g member=1 count=100"; lines[len(lines)-1] != want {
		t.Errorf("got %q, want %q", lines[len(lines)-1], want)
	}
	last := uint64(0)
	for _, line := range lines[:len(lines)-1] {
		_, rest, _ := strings.Cut(line, " index=")
		var index uint64
		if _, err := fmt.Sscan(rest, &index); err != nil || index < last {
			t.Fatalf("%q behind index %d", line, last)
		}
		last = index
	}
	if len(lines) != async.QueueMax+1 {
		t.Errorf("%d lines, want %d", len(lines), async.QueueMax+1)
	}
}

// A record has the time and the place at which it was made, however late it is written, where slog is below.
func TestRecordsKeepTheirTimeWithSlog(t *testing.T) {
	var records []slog.Record
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(handlerFunc(func(r slog.Record) { records = append(records, r) }))
	}))
	f := actortest.NewFixtureIn(t, system, 1)
	f.Configure = func(c *config.Config) { // on a network, so that it does not lead at once
		c.Logger, c.Transport = nil, actortest.Addressed{Transport: c.Transport, At: "host-1"}
	}
	f.SpawnFounders()
	f.Held[queueOf(f, 1, "log")] = true
	f.Elect()
	records = nil
	before := time.Now()
	clear(f.Held)
	f.Settle()
	if len(records) == 0 {
		t.Fatal("nothing was logged")
	}
	ofMember := regexp.MustCompile(`/actor/internal/|/actor/loop`)
	for _, r := range records {
		source := r.Source()
		if r.Time.After(before) || source == nil || !ofMember.MatchString(source.File) {
			t.Errorf("%q has the time %v, behind %v, and is of %v", r.Message, r.Time, before, source)
		}
	}
}

type handlerFunc func(r slog.Record)

func (handlerFunc) Enabled(context.Context, slog.Level) bool { return true }

func (f handlerFunc) Handle(_ context.Context, r slog.Record) error { f(r); return nil }
func (f handlerFunc) WithAttrs([]slog.Attr) slog.Handler            { return f }
func (f handlerFunc) WithGroup(string) slog.Handler                 { return f }

// A logger that panics has no other effect.
func TestALoggerThatPanicsHoldsNobodyUp(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	panics := 0
	logger := hclog.New(&hclog.LoggerOptions{Output: writerFunc(func([]byte) (int, error) {
		panics++
		panic("the logger panics")
	}), Mutex: hclog.NoopLocker{}})
	f.Configure = func(c *config.Config) { c.Logger = logger }
	f.SpawnFounders()
	f.Apply(f.Elect(), "a")
	if panics < 3 {
		t.Errorf("the logger was called %d times", panics)
	}
}

func TestNothingIsMadeOfRecordsThatAreNotEnabled(t *testing.T) {
	f := actortest.NewFixture(t, 1)
	m := core.Member{Config: f.Config(1), System: f.System}
	m.StartReporting()
	l := m.Logger
	if n := alloctest.PerRun(100, func() { l.Debug("nothing") }); n > 0 || l.Len() > 0 {
		t.Errorf("%v allocations, and %d records", n, l.Len())
	}
}
