package raftcluster

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/admin"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/memlimit"
	"example.com/raftactor/cluster/internal/lease"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
)

// An estate has the machines of a simulated cluster. It fails the test if two processes serve one
// shard. Its methods belong to the test's goroutine.
type estate struct {
	*testing.T
	world    *simtest.World
	machines []*machine

	// template has the options of all machines, except for those of Raft besides the Limits.
	template Options
	// templateKinds are the kinds of new machines.
	templateKinds []*cluster.Kind
	// systemOptions configure the actor system of each start.
	systemOptions []actor.ConfigOption
	// authority is nil without TLS.
	authority *simtest.Authority
	// account is the code of the durable kind, if the template has that.
	account accountCode
	// beforeStart, unless it is nil, may change the options of a machine.
	beforeStart func(*machine)
	// afterShutdown, unless it is nil, follows the graceful stop of a machine's cluster.
	afterShutdown func(*machine)

	mu sync.Mutex // guards the nodes of the machines, and the fields below
	// watched is the shard that must not have two owners.
	watched roster.ShardID
	// isSplit: two foundings may be unable to reach each other.
	isSplit bool
}

type machine struct {
	*simtest.Process
	options Options
	// memoryLimit is zero for none, whatever the limit of the test's process is.
	memoryLimit, softMemoryLimit int64
	// kinds, unless it is nil, replaces the kind of the accounts.
	kinds []*cluster.Kind
	// node is nil while the machine is down.
	node *node
}

// simulate runs a test with founders that have started.
func simulate(t *testing.T, founders int, test func(*estate)) {
	simulateWith(t, founders, Options{}, test)
}

// simulateWith gives all machines certificates if the template has any text in Raft.TLS.
func simulateWith(t *testing.T, founders int, template Options, test func(*estate)) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		e := &estate{T: t, world: w, template: template}
		if template.Raft.TLS != "" {
			e.authority = w.Secure()
		}
		for _, p := range w.Processes(founders) {
			e.machines = append(e.machines, e.newMachine(p))
		}
		e.watchGrain("g")
		ctx, stop := context.WithCancel(t.Context())
		var watching sync.WaitGroup
		watching.Go(func() { e.watch(ctx) })
		defer watching.Wait()
		defer stop()
		e.start(e.machines...)
		e.settle()
		test(e)
	})
}

func (e *estate) newMachine(p *simtest.Process) *machine {
	if e.authority != nil {
		e.authority.Secure(p)
	}
	m := &machine{Process: p, options: e.template, kinds: e.templateKinds}
	m.options.Raft = p.Options
	m.options.Raft.Limits = e.template.Raft.Limits
	if m.options.Raft.Founders != "" { // docs/grains/cluster.md sets none for a founder
		m.options.Raft.Address = ""
	}
	return m
}

func (e *estate) watchGrain(identity string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.watched = roster.ShardID{Kind: "k", Index: roster.ShardOf(identity)}
}

// watch looks at the shard of one grain, in all processes.
func (e *estate) watch(ctx context.Context) {
	for clock.Wait(ctx, 20*time.Millisecond, nil) {
		e.mu.Lock()
		var owners []string
		for _, m := range e.machines {
			if m.node != nil && !e.isSplit && m.node.provider.activator.Serves(e.watched) {
				owners = append(owners, m.Address)
			}
		}
		e.mu.Unlock()
		if len(owners) > 1 {
			e.Errorf("a grain has leases at %v", owners)
			return
		}
	}
}

func (e *estate) setSplit(isSplit bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.isSplit = isSplit
}

func (e *estate) setNode(m *machine, n *node) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m.node = n
}

// add starts a new machine.
func (e *estate) add(contacts ...*machine) *machine {
	m := e.newMachine(e.world.Process())
	m.options.Raft.Join = addressesOf(contacts)
	e.mu.Lock()
	e.machines = append(e.machines, m)
	e.mu.Unlock()
	e.start(m)
	return m
}

func addressesOf(machines []*machine) string {
	var addresses []string
	for _, m := range machines {
		addresses = append(addresses, m.Address)
	}
	return strings.Join(addresses, ",")
}

// grow starts a new machine, and waits for its shards.
func (e *estate) grow(contacts ...*machine) *machine {
	m := e.add(contacts...)
	e.settle()
	return m
}

// awaitReady does what a deployment does with /readyz.
func (e *estate) awaitReady(m *machine) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		group, err := m.node.provider.Group(e.Context())
		if err != nil {
			return err
		}
		answer := httptest.NewRecorder()
		request := httptest.NewRequest(http.MethodGet, "/readyz", nil)
		admin.Handler(admin.Options{}, group).ServeHTTP(answer, request)
		if answer.Code != http.StatusOK {
			return fmt.Errorf("%s is not ready: %s", m.Address, answer.Body)
		}
		return nil
	})
}

// replace ends a machine for good, before or after the start of a new one. It waits only for the
// readiness of the new machine.
func (e *estate) replace(old *machine, end func(...*machine), startsFirst bool) {
	e.Helper()
	if startsFirst {
		e.awaitReady(e.add(e.up()...))
	}
	end(old)
	e.wipe(old)
	if !startsFirst {
		e.awaitReady(e.add(e.up()...))
	}
}

// up returns the machines that run.
func (e *estate) up() []*machine {
	return slices.DeleteFunc(slices.Clone(e.machines), func(m *machine) bool {
		return m.node == nil
	})
}

// growTo adds machines that join through the present ones.
func (e *estate) growTo(count int) {
	for founders := e.machines; len(e.machines) < count; {
		e.grow(founders...)
	}
}

func (e *estate) start(machines ...*machine) {
	for _, m := range machines {
		if e.beforeStart != nil {
			e.beforeStart(m)
		}
		m.Restart(e.systemOptions...)
		kinds := append([]*cluster.Kind{newKind(nil)}, m.kinds...)
		if len(m.options.Durable) > 0 && m.kinds == nil {
			kinds = append(kinds, e.account.kind())
		}
		n := configureIn(e.T, m.System, m.options, cluster.WithKinds(kinds...))
		limits := memlimit.Limits{Hard: m.memoryLimit, Soft: m.softMemoryLimit}
		n.provider.durable.MemoryLimits = func() memlimit.Limits { return limits }
		n.startSimulated(e.T, true)
		e.setNode(m, n)
	}
}

// stop shuts machines down at the same time.
func (e *estate) stop(machines ...*machine) {
	var stopping sync.WaitGroup
	for _, m := range machines {
		stopping.Go(func() {
			if m.node.shutdown(); e.afterShutdown != nil {
				e.afterShutdown(m)
			}
			e.setNode(m, nil)
		})
	}
	stopping.Wait()
}

func (e *estate) stopInTurn(machines ...*machine) {
	for _, m := range machines {
		e.stop(m)
	}
}

func (e *estate) crash(machines ...*machine) {
	for _, m := range machines {
		m.Kill()
	}
	for _, m := range machines {
		n := m.node
		e.setNode(m, nil)
		n.isKilled = true
		n.stop()
	}
}

func (e *estate) wipe(machines ...*machine) {
	for _, m := range machines {
		m.options.Raft.Dir = e.TempDir()
	}
}

func (e *estate) running() (nodes []*node) {
	for _, m := range e.machines {
		if m.node != nil {
			nodes = append(nodes, m.node)
		}
	}
	return nodes
}

// settle waits until the running machines share the shards in one group, and returns its id.
func (e *estate) settle() (groupID uint64) {
	e.Helper()
	waittest.Retry(e.T, func() error {
		groupID = 0
		for _, n := range e.running() {
			if err := n.checkSettled(e.Context(), len(e.running())); err != nil {
				return err
			}
			status, err := n.provider.group().Status(e.Context())
			if err != nil || groupID != 0 && status.GroupId != groupID {
				return fmt.Errorf("got %v and %v, want the group %x", status, err, groupID)
			}
			groupID = status.GroupId
		}
		return nil
	})
	return groupID
}

// awaitHealth waits until no running machine has a problem.
func (e *estate) awaitHealth() {
	e.Helper()
	for _, n := range e.running() {
		n.awaitHealth(e.T)
	}
}

func (e *estate) leases() (leases []*lease.Lease) {
	for _, n := range e.running() {
		leases = append(leases, n.provider.activator.NewestLease())
	}
	return leases
}

// keepsLeases expects the cluster to settle after a change, with the leases that it has now.
func (e *estate) keepsLeases(change func()) {
	e.Helper()
	leases := e.leases()
	change()
	e.settle()
	e.expectValid(leases)
}

func (e *estate) expectValid(leases []*lease.Lease) {
	e.Helper()
	if slices.ContainsFunc(leases, func(l *lease.Lease) bool { return !l.IsValid() }) {
		e.Error("a process has lost its lease")
	}
}

// foundAgainAfterCopying returns a directory of a machine from before a new founding.
func (e *estate) foundAgainAfterCopying(m *machine) (old string) {
	old = e.TempDir()
	e.stopInTurn(e.machines...)
	if err := os.CopyFS(old, os.DirFS(m.options.Raft.Dir)); err != nil {
		e.Fatal(err)
	}
	e.wipe(e.machines...)
	e.start(e.machines...)
	e.settle()
	return old
}
