package raftcluster

import (
	"encoding/json"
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

	"example.com/raftactor/internal/harness/waittest"
)

// An account is the state of the tests' durable kind. Its messages are scripts.
type account struct {
	Balance int      `json:",omitzero"`
	Notes   []string `json:",omitzero"`
}

// accountCode lets a test change what accounts do.
type accountCode struct {
	// first sees each message before the account, and returns false to take it.
	first atomic.Pointer[func(actor.Context) bool]

	// charges stand for a service outside the cluster, which forgets nothing. Guarded by mu.
	mu      sync.Mutex
	charges []string
}

func (c *accountCode) charge(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.charges = append(c.charges, text)
}

func (c *accountCode) charged() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.charges)
}

func (c *accountCode) set(first func(actor.Context) bool) { c.first.Store(&first) }

func (c *accountCode) kind() *cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromProducer(func() actor.Actor {
		var state account
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if first := c.first.Load(); first != nil && !(*first)(ctx) {
				return
			}
			switch m := ctx.Message().(type) {
			case *actor.Started:
				Keep(ctx, &state)
			case *wrapperspb.StringValue:
				state.run(ctx, m.Value, c.charge)
				if ctx.Sender() != nil {
					text, _ := json.Marshal(state)
					ctx.Respond(wrapperspb.String(string(text)))
				}
			}
		})
	}))
}

// run runs steps with semicolons between them. The script within a step has commas instead. Each
// run puts another random text in the place of $key.
func (a *account) run(ctx actor.Context, script string, charge func(string)) {
	script = strings.ReplaceAll(script, "$key", strconv.FormatUint(uint64(rand.Uint32()), 36))
	for step := range strings.SplitSeq(script, ";") {
		verb, rest, _ := strings.Cut(strings.TrimSpace(step), " ")
		word, inner, _ := strings.Cut(rest, " ")
		amount, _ := strconv.Atoi(word)
		pause, _ := time.ParseDuration(word)
		nested := func(s string) *wrapperspb.StringValue {
			return wrapperspb.String(strings.ReplaceAll(s, ",", ";"))
		}
		switch verb {
		case "add":
			a.Balance += amount
		case "need":
			if a.Balance < amount {
				return
			}
		case "note":
			a.Notes = append(a.Notes, rest)
		case "charge":
			charge(rest)
		case "charge-last":
			charge(a.Notes[len(a.Notes)-1])
		case "grow":
			a.Notes = append(a.Notes, strings.Repeat("x", amount))
		case "tell":
			Tell(ctx, "account", word, nested(inner))
		case "after": // DURATION NAME SCRIPT
			name, inner, _ := strings.Cut(inner, " ")
			Remind(ctx, name, pause, nested(inner))
		case "cancel":
			Remind(ctx, word, 0, nil)
		case "delete":
			Delete(ctx)
		case "sleep":
			time.Sleep(pause)
		case "stop":
			ctx.Stop(ctx.Self())
		case "panic":
			panic("as asked")
		}
	}
}

var durableOptions = Options{Durable: []string{"account"}, Partitions: 4}

// simulateNewDurable runs a test with three founders that have just begun to serve accounts.
func simulateNewDurable(t *testing.T, test func(*estate)) {
	simulateWith(t, 3, durableOptions, func(e *estate) {
		e.awaitHealth()
		test(e)
	})
}

// spreadTime is ample for the balancer, which moves leaders for about three seconds after a start.
const spreadTime = 10 * time.Second

// simulateDurable first lets the leaders spread, because a grain stops when its leader changes.
func simulateDurable(t *testing.T, test func(*estate)) {
	simulateNewDurable(t, func(e *estate) {
		time.Sleep(spreadTime)
		test(e)
	})
}

func (n *node) call(identity, script string, options ...cluster.GrainCallOption) (account, error) {
	var state account
	reply, err := n.Request(identity, "account", wrapperspb.String(script), options...)
	if err == nil {
		err = json.Unmarshal([]byte(reply.(*wrapperspb.StringValue).Value), &state)
	}
	return state, err
}

// call has a running machine make a call that succeeds.
func (e *estate) call(identity, script string) account {
	e.Helper()
	state, err := e.running()[0].call(identity, script)
	if err != nil {
		e.Fatal(err)
	}
	return state
}

func (a account) check(balance int, notes ...string) error {
	if a.Balance != balance || !slices.Equal(a.Notes, notes) {
		return fmt.Errorf("got %v, want %v", a, account{balance, notes})
	}
	return nil
}

func (e *estate) expectAccount(identity string, balance int, notes ...string) {
	e.Helper()
	if err := e.call(identity, "").check(balance, notes...); err != nil {
		e.Errorf("%s: %v", identity, err)
	}
}

func (e *estate) awaitAccount(identity string, balance int, notes ...string) {
	e.Helper()
	waittest.Retry(e.T, func() error { return e.call(identity, "").check(balance, notes...) })
}

func (e *estate) partitions() []PartitionStatus {
	return e.running()[0].provider.Status(e.Context()).Partitions
}

// leaderOf returns the machine that runs an account.
func (e *estate) leaderOf(identity string) *machine {
	var system atomic.Pointer[actor.ActorSystem]
	former := e.account.first.Load()
	e.account.set(func(ctx actor.Context) bool {
		if cluster.GetClusterIdentity(ctx).Identity == identity {
			system.Store(ctx.ActorSystem())
		}
		return true
	})
	defer e.account.first.Store(former)
	e.call(identity, "")
	return e.machines[slices.IndexFunc(e.machines, func(m *machine) bool {
		return m.System == system.Load()
	})]
}

// besides returns a machine that runs, other than one.
func (e *estate) besides(other *machine) *machine {
	return e.machines[slices.IndexFunc(e.machines, func(m *machine) bool {
		return m != other && m.node != nil
	})]
}

// client starts a client of the cluster, whose options name no durable kind.
func (e *estate) client() *node {
	o := Options{Raft: e.machines[0].options.Raft}
	if e.authority != nil {
		o.Raft.TLS = e.authority.Client()
	}
	n := configureIn(e.T, e.world.System(), o)
	n.startSimulated(e.T, false)
	return n
}
