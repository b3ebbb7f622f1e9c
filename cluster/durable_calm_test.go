package raftcluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// A calmAudit is an audit without faults. So every call must succeed, no side effect may repeat,
// and no step may log a warning or leave a problem. Besides the transfers, it opens and cancels
// subscriptions, which bill a witness outside the cluster in each period. And it keeps workers busy
// with timers, callbacks and the events of a value, and places orders with nested calls and
// children.
type calmAudit struct {
	*audit
	old, next release
	warnings  *warningLog
	workshop  *workshop
	checkout  *checkout
	// canceled has the subscriptions whose deletion was acknowledged. Guarded by the audit's mu.
	canceled map[string]bool
	// restarts has their number for each address.
	restarts map[string]int
}

const billingPeriod = 500 * time.Millisecond

func TestACalmRunHasNoErrorNoRepetitionAndNoWarning(t *testing.T) {
	for round := range sampletest.Rounds(t, 10) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			simulateWith(t, 3, durableOptions, func(e *estate) {
				a := &calmAudit{canceled: map[string]bool{}, restarts: map[string]int{}}
				a.audit = &audit{
					estate: e, random: rand.New(rand.NewPCG(s, 0)), outcomes: map[string]error{},
					isCalm: true,
				}
				if a.run(); len(a.violations) > 0 {
					e.Errorf("%s\nrepeat: go -C cluster test -run CalmRun -seed %d",
						strings.Join(a.violations, "\n"), s)
				}
			})
		})
		if *seed != 0 {
			return
		}
	}
}

func (a *calmAudit) run() {
	a.workshop = a.newWorkshop(400 * time.Millisecond)
	defer a.workshop.close()
	a.checkout = &checkout{serviceTime: 200 * time.Millisecond}
	a.old, a.next = a.releases()
	for _, r := range []*release{&a.old, &a.next} {
		r.durable = []string{"account", "counter", "subscription", "worker", "step", "invoice"}
		r.kinds = []*cluster.Kind{r.kinds[0], counters(Keep), a.subscriptions(), a.workshop.kind()}
		r.kinds = append(r.kinds, a.checkout.kinds()...)
	}
	a.awaitHealth()
	a.warnings = a.recordWarnings()
	a.deploy(a.old, a.machines...)
	a.awaitHealth()
	a.warnings.take()

	stopTransfers := a.startCallers()
	stopSubscribing := a.startSubscribing()
	stopWorkers := a.startWorkers()
	stopOrders := a.checkout.startOrders(a.estate, 150*time.Millisecond, a.caller,
		"step step step", "step ordinary step", "step billing")
	for range 4 {
		a.takeStep()
	}
	a.deploy(a.next, a.up()...)
	time.Sleep(2 * time.Second)
	if err := stopOrders(); err != nil {
		a.report("%v", err)
	}
	stopWorkers()
	stopSubscribing()
	stopTransfers()
	a.check(true, 15*time.Second)
	a.checkCounters()
	a.checkWitness()
	a.checkQuiet("the last deployment")
}

// takeStep does one of the things that a team does every week.
func (a *calmAudit) takeStep() {
	running := a.up()
	m := running[a.random.IntN(len(running))]
	steps := []struct {
		name string
		take func()
	}{
		{"a canary", func() {
			a.deploy(a.next, m)
			time.Sleep(5 * time.Second)
			a.deploy(a.old, m)
		}},
		{"a deployment", func() { a.deploy(a.next, running...) }},
		{"a rollback", func() { a.deploy(a.old, running...) }},
		{"a new process", a.addProcess},
		{"a replacement", func() { a.addProcess(); a.stop(m) }},
		{"a backup", func() {
			backup := filepath.Join(a.TempDir(), "backup")
			a.ctl("backup", "--all", backup, "--at", addressesOf(running), "--insecure")
		}},
		{"a burst", func() {
			var transfers sync.WaitGroup
			for k := range 100 {
				transfers.Go(func() { _, _ = a.transfer(k % auditedAccounts) })
			}
			transfers.Wait()
		}},
	}
	step := steps[a.random.IntN(len(steps))]
	a.Log(time.Now().Format(time.TimeOnly), step.name, m.Address)
	a.resolveJoin()
	step.take()
	time.Sleep(2*time.Second + time.Duration(a.random.Int64N(int64(2*time.Second))))
	a.checkQuiet(step.name)
}

func (a *calmAudit) deploy(r release, machines ...*machine) {
	for _, m := range machines {
		a.restarts[m.Address]++
	}
	a.audit.deploy(r, machines...)
}

// isOfCrashLoop reports whether a warning is of a process with five absences, including the one
// before its first start. The run plays the steps of weeks in one minute, so that can happen.
func (a *calmAudit) isOfCrashLoop(record string) bool {
	for address, count := range a.restarts {
		if 1+count >= 5 && isUnreachableWarning(record, address) {
			return true
		}
	}
	return false
}

// isOfReplacedContact reports whether a warning is of an address that the options still name after
// its process was replaced. The cluster watches such an address, and warns of it after 30 s.
func (a *calmAudit) isOfReplacedContact(record string) bool {
	return slices.ContainsFunc(a.machines, func(m *machine) bool {
		return m.node == nil && isUnreachableWarning(record, m.Address)
	})
}

func isUnreachableWarning(record, address string) bool {
	return strings.Contains(record, `msg="peer is unreachable" logger=remote address=`+address)
}

func (a *calmAudit) addProcess() {
	a.template.Durable, a.templateKinds = a.old.durable, a.old.kinds
	a.awaitReady(a.add(a.up()...))
}

// subscriptions returns a kind whose start sets a period, so that any start brings a grain back.
func (a *calmAudit) subscriptions() *cluster.Kind {
	start := func(ctx actor.Context, isOpen *bool) {
		Keep(ctx, isOpen)
		bill := wrapperspb.String("bill")
		SetReminder(ctx, Reminder{Name: "bill", Period: billingPeriod, Message: bill})
	}
	return kindWith("subscription", start, func(ctx actor.Context, isOpen *bool, text string) bool {
		switch identity := cluster.GetClusterIdentity(ctx).Identity; text {
		case "open":
			*isOpen = true
		case "cancel":
			time.Sleep(rand.N(billingPeriod))
			Delete(ctx)
		case "bill":
			a.mu.Lock()
			isCanceled := a.canceled[identity]
			a.mu.Unlock()
			if isCanceled || !*isOpen {
				a.report("the subscription %s is billed after its deletion", identity)
			}
		}
		return *isOpen
	})
}

func (a *calmAudit) startSubscribing() (stop func()) {
	ctx, cancel := context.WithCancel(a.Context())
	var customer sync.WaitGroup
	customer.Go(func() {
		for k := 0; ctx.Err() == nil; k++ {
			identity := fmt.Sprint(k)
			for _, text := range []string{"open", "cancel"} {
				time.Sleep(rand.N(2 * billingPeriod))
				_, err := a.caller.Request(identity, "subscription", wrapperspb.String(text))
				if err != nil {
					a.report("%s the subscription %s: %v", text, identity, err)
				}
			}
			a.mu.Lock()
			a.canceled[identity] = true
			a.mu.Unlock()
		}
	})
	stop = func() {
		cancel()
		customer.Wait()
	}
	a.Cleanup(stop)
	return stop
}

// startWorkers calls the workers again and again, because a grain that has moved starts only with
// its next call. stop checks that no callback is lost, and that no mail is repeated.
func (a *calmAudit) startWorkers() (stop func()) {
	call := func(identity, text string) workerState {
		state, err := a.caller.callWorker(identity, text)
		if err != nil {
			a.report("a call of the worker %s: %v", identity, err)
		}
		return state
	}
	asked := 0
	stops := []func(){a.repeatUntilStop(500*time.Millisecond, func() {
		call("clerk", "ask")
		asked++
	})}
	for _, job := range append([]string{"timer", "timer", "timer", "event"}, jobs...) {
		identity := fmt.Sprint(job, "-", len(stops))
		stops = append(stops, a.repeatUntilStop(time.Second, func() { call(identity, "") }))
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
		time.Sleep(time.Second)
		if got := call("clerk", "").Answers; got != asked {
			a.report("%d callbacks have run, want %d", got, asked)
		}
		if repeated := a.workshop.repeatedMails(); len(repeated) > 0 {
			a.report("the mails %q were repeated", repeated)
		}
	}
}

func (a *calmAudit) checkQuiet(step string) {
	for _, n := range a.running() {
		if problems := n.provider.Status(a.Context()).Problems; len(problems) > 0 {
			a.report("%s has left the problems %q", step, problems)
		}
	}
	for _, record := range a.warnings.take() {
		if !a.isOfCrashLoop(record) && !a.isOfReplacedContact(record) {
			a.report("%s has logged %s", step, record)
		}
	}
}

// checkWitness requires that each transfer has succeeded with each of its side effects once, and
// that no subscription is left.
func (a *calmAudit) checkWitness() {
	for id, err := range a.outcomes {
		if err != nil {
			a.report("%s: %v", id, err)
		}
	}
	const chargesPerTransfer = 4
	if got, want := len(a.account.charged()), chargesPerTransfer*len(a.outcomes); got != want {
		a.report("the witness has seen %d charges, want %d", got, want)
	}
	for g, err := range Grains[bool](a.Context(), a.running()[0].provider, "subscription") {
		a.report("the subscription %s is left, with the error %v", g.Identity, err)
	}
}
