package raftcluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// A release is a version of the program.
type release struct {
	durable []string
	kinds   []*cluster.Kind
}

func (r release) install(m *machine) { m.options.Durable, m.kinds = r.durable, r.kinds }

// deploy restarts one machine after the other with a release.
func (e *estate) deploy(r release, machines ...*machine) {
	e.Helper()
	for _, m := range machines {
		r.install(m)
		e.restart(m)
	}
}

// kindWith returns a kind whose grains pass each text to handle, and answer with its result.
func kindWith[S, R any](
	name string, start func(actor.Context, *S), handle func(actor.Context, *S, string) R,
) *cluster.Kind {
	return cluster.NewKind(name, actor.PropsFromProducer(func() actor.Actor {
		state := new(S)
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				start(ctx, state)
			case *wrapperspb.StringValue:
				if text, _ := json.Marshal(handle(ctx, state, m.Value)); ctx.Sender() != nil {
					ctx.Respond(wrapperspb.String(string(text)))
				}
			}
		})
	}))
}

// counters returns a kind whose grains count the letters of their texts.
func counters(start func(actor.Context, *int)) *cluster.Kind {
	return kindWith("counter", start, func(_ actor.Context, count *int, text string) int {
		*count += len(text)
		return *count
	})
}

func keepNothing(actor.Context, *int) {}

func (n *node) count(identity, text string) (count int, err error) {
	reply, err := n.Request(identity, "counter", wrapperspb.String(text))
	if err == nil {
		err = json.Unmarshal([]byte(reply.(*wrapperspb.StringValue).Value), &count)
	}
	return count, err
}

func TestGrainsAnswerWhileTheFirstDurableKindIsRolledOutAndBack(t *testing.T) {
	old := release{kinds: []*cluster.Kind{counters(keepNothing)}}
	next := release{[]string{"counter"}, []*cluster.Kind{counters(Keep)}}
	simulateWith(t, 3, Options{Partitions: 2}, func(e *estate) {
		expectService := func() {
			e.Helper()
			ctx, cancel := context.WithTimeout(e.Context(), patience)
			defer cancel()
			for k, n := range e.running() {
				_, err := n.count(fmt.Sprint(k), "")
				if err = errors.Join(err, n.provider.Ready(ctx)); err != nil {
					e.Fatal(err)
				}
			}
		}
		deployToAll := func(r release) {
			e.Helper()
			for _, m := range e.machines {
				e.deploy(r, m)
				time.Sleep(time.Second) // all processes see the change of the catalog
				expectService()
			}
		}
		canary := e.machines[0]
		e.deploy(old, e.machines...)
		for _, end := range []func(...*machine){e.stop, e.crash} {
			e.deploy(next, canary)
			canary.node.awaitProblem(e.T, "wait for their first start")
			expectService()
			if kinds := canary.node.provider.router.Current().Catalog.Kinds(); len(kinds) > 0 {
				e.Errorf("a caller would take the kinds %q for durable", kinds)
			}
			end(canary)
			old.install(canary)
			e.start(canary)
			e.awaitHealth()
			expectService()
		}
		deployToAll(next)
		_, _ = canary.node.count("ann", "kept")
		time.Sleep(2 * time.Second) // each process sees that the partitions have their copies
		deployToAll(old)
		e.awaitHealth()
		deployToAll(next)
		if got, err := canary.node.count("ann", ""); got != len("kept") {
			e.Errorf("got %d and %v, want the state from before the rollback", got, err)
		}
	})
}

func TestACanaryCanCallItsFirstDurableKindBeforeItIsReady(t *testing.T) {
	simulate(t, 3, func(e *estate) {
		e.deploy(release{kinds: []*cluster.Kind{counters(keepNothing)}}, e.machines...)
		canary := e.machines[0]
		e.stop(canary)
		release{[]string{"counter"}, []*cluster.Kind{counters(Keep)}}.install(canary)
		e.start(canary)
		if got, err := canary.node.count("ann", "+"); got != 1 {
			e.Errorf("got %d and %v, want 1", got, err)
		}
	})
}

func TestAnOlderProgramAnswersOnlyForGrainsWithoutAState(t *testing.T) {
	simulateWith(t, 3, onePartition, func(e *estate) {
		old, next := e.releases()
		e.deploy(next, e.machines...)
		_, _ = e.running()[0].count("ann", "kept")
		leader := e.machines[0]
		leader.options.Raft.Priority = 2
		e.deploy(old, leader)
		time.Sleep(spreadTime)
		if _, err := leader.node.count("bob", ""); err != nil {
			e.Errorf("a grain without a state: %v", err)
		}
		if got, err := leader.node.count("ann", ""); !errors.Is(err, ErrDiscarded) {
			e.Errorf("got %d and %v from a program that ignores the state", got, err)
		}
	})
}

// releases returns two programs for the transfers of an audit. The second one has a further field,
// and makes the counters durable. It counts each transfer in that field, and in a counter.
func (e *estate) releases() (old, next release) {
	type before struct{ Account account }
	type after struct {
		Account   account
		Transfers int
	}
	runOld := func(ctx actor.Context, s *before, script string) account {
		s.Account.run(ctx, script, e.account.charge)
		return s.Account
	}
	runNext := func(ctx actor.Context, s *after, script string) account {
		if script == "transfers" {
			return account{Balance: s.Transfers}
		}
		if strings.Contains(script, "note paid") {
			s.Transfers++
			Tell(ctx, "counter", fmt.Sprint(rand.N(auditedAccounts)), wrapperspb.String("+"))
		}
		s.Account.run(ctx, script, e.account.charge)
		return s.Account
	}
	oldAccounts := kindWith("account", Keep, runOld)
	nextAccounts := kindWith("account", Keep, runNext)
	return release{[]string{"account"}, []*cluster.Kind{oldAccounts, counters(keepNothing)}},
		release{[]string{"account", "counter"}, []*cluster.Kind{nextAccounts, counters(Keep)}}
}

func TestTransfersOutlastACanaryItsRollbackAndTheLossOfAZone(t *testing.T) {
	for round := range sampletest.Rounds(t, 3) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			simulateWith(t, 3, durableOptions, func(e *estate) {
				a := &audit{
					estate: e, random: rand.New(rand.NewPCG(s, 0)), outcomes: map[string]error{},
				}
				a.deployAndLoseAZone()
				if len(a.violations) > 0 {
					e.Errorf("%s\nrepeat: go -C cluster test -run OutlastACanary -seed %d",
						strings.Join(a.violations, "\n"), s)
				}
			})
		})
	}
}

func (a *audit) deployAndLoseAZone() {
	old, next := a.releases()
	zones := strings.Split("abca", "")
	a.random.Shuffle(len(zones), func(i, k int) { zones[i], zones[k] = zones[k], zones[i] })
	a.awaitHealth()
	a.awaitReady(a.add(a.machines...))
	a.crash(a.machines...)
	for k, m := range a.machines {
		old.install(m)
		m.options.Zone = zones[k]
	}
	a.start(a.machines...)
	a.awaitHealth()
	stop := a.startCallers()
	deploy := func(r release, m *machine) {
		a.deploy(r, m)
		a.meddle(a.unreliable)
		time.Sleep(time.Duration(a.random.Int64N(int64(3 * time.Second))))
	}
	canary := a.machines[a.random.IntN(len(a.machines))]
	deploy(next, canary)
	time.Sleep(5 * time.Second)
	deploy(old, canary)
	for _, k := range a.random.Perm(len(a.machines)) {
		deploy(next, a.machines[k])
	}
	a.awaitHealth()
	a.crash(a.inZone("a")...)
	a.settle()
	a.running()[0].token(a.T, "g")
	stop()
	a.check(true, 15*time.Second)
	a.checkCounters()
}

func (a *audit) checkCounters() {
	for id, err := range a.outcomes {
		if errors.Is(err, ErrDiscarded) {
			a.report("%s: %v", id, err)
		}
	}
	told, counted := 0, 0
	for k := range auditedAccounts {
		count, err := a.running()[0].count(fmt.Sprint(k), "")
		if err != nil {
			a.Fatal(err)
		}
		told, counted = told+a.call(fmt.Sprint(k), "transfers").Balance, counted+count
	}
	if told != counted || told == 0 {
		a.report("the accounts have counted %d transfers, and the counters %d", told, counted)
	}
}

// warnings is the output of a logger, which fails a test.
type warnings struct{ *testing.T }

func (w warnings) Write(record []byte) (int, error) {
	w.Errorf("got the record %s", record)
	return len(record), nil
}

func TestAProcessThatJoinsAndLeavesLogsNoWarning(t *testing.T) {
	simulateNewDurable(t, func(e *estate) {
		p := e.world.Process()
		p.Restart(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			only := &slog.HandlerOptions{Level: slog.LevelWarn}
			return slog.New(slog.NewTextHandler(warnings{e.T}, only))
		}))
		o := e.newMachine(p).options
		o.Raft.Join = addressesOf(e.machines)
		n := configureIn(e.T, p.System, o, cluster.WithKinds(e.account.kind()))
		n.startSimulated(e.T, true)
		e.awaitCopies(3, 3, 3, 3)
		n.shutdown()
	})
}
