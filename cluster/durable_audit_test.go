package raftcluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/internal/raftctl"
)

const auditedAccounts = 8

var states = flag.String("states", "",
	"where the audit keeps the states: memory, disk or mixed; by default, the seed decides")

// An audit makes transfers, and then looks for each of them in the notes of the accounts. A
// transfer notes "paid ID" and later "reminded ID" at its sender, and "got ID" at its receiver.
//
// It also notes a random key, which its messages and its reminder pass to a witness outside the
// cluster. A key that only the witness has is a payment that the cluster will make again.
type audit struct {
	*estate
	random *rand.Rand
	// tamper, unless it is nil, changes the requests between processes.
	tamper func(*wire.Request)
	// isCalm: the network loses nothing, and calls have the cluster's timeout.
	isCalm    bool
	caller    *node
	transfers atomic.Int64

	mu sync.Mutex
	// outcomes has the error of each transfer, by its ID. Guarded by mu, as is violations.
	outcomes   map[string]error
	violations []string
}

func TestTransfersAndRemindersHaveTheirEffectOnceUnderFaults(t *testing.T) {
	for round := range sampletest.Rounds(t, 10) {
		s := cmp.Or(*seed, uint64(round+1))
		t.Run(fmt.Sprint("seed=", s), func(t *testing.T) {
			if violations := runAudit(t, s, 10, nil); len(violations) > 0 {
				t.Errorf("%s\nrepeat: go -C cluster test -run EffectOnceUnderFaults -seed %d",
					strings.Join(violations, "\n"), s)
			}
		})
	}
}

// Requests that look new in each attempt switch the detection of repetitions off.
func TestTheAuditFindsRepetitions(t *testing.T) {
	var last atomic.Uint64
	last.Store(1 << 62)
	for want, tamper := range map[string]func(*wire.Request){
		"paid": func(r *wire.Request) {
			if call := r.GetCall(); call != nil {
				call.Id += fmt.Sprint("/", r.Attempt)
			}
		},
		"got": func(r *wire.Request) {
			for k := range r.GetMail().GetNumbers() {
				r.GetMail().Numbers[k] = last.Add(1)
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			got := strings.Join(runAudit(t, 1, 1, tamper), "\n")
			if !strings.Contains(got, want+" 2 times") {
				t.Errorf("got the violations %q, want a repetition of %q", got, want)
			}
		})
	}
}

func runAudit(t *testing.T, seed uint64, faults int, tamper func(*wire.Request)) (violations []string) {
	o := durableOptions
	o.ReplaceAfter, o.Raft.TLS = 20*time.Second, "issued by the estate"
	place := cmp.Or(*states, []string{"memory", "mixed", "disk"}[seed%3])
	o.StatesOnDisk = place != "memory"
	simulateWith(t, 3, o, func(e *estate) {
		if choice := rand.New(rand.NewPCG(seed, 1)); place == "mixed" {
			e.beforeStart = func(m *machine) { m.options.StatesOnDisk = choice.IntN(2) == 0 }
		}
		a := &audit{
			estate: e, random: rand.New(rand.NewPCG(seed, 0)), tamper: tamper,
			outcomes: map[string]error{},
		}
		backup := filepath.Join(e.TempDir(), "backup")
		stop := a.startCallers()
		a.caller.awaitHealth(a.T)
		a.cutOff(a.leaderOf("0"))
		replacement := a.random.IntN(faults)
		for k := range faults {
			if k == replacement && tamper == nil {
				a.replaceAll()
			}
			a.disturb()
		}
		a.awaitCalm()
		a.ctl("backup", "--all", backup, "--at", addressesOf(a.up()), "--tls",
			a.machines[0].Options.TLS)
		stop()
		a.check(true, time.Minute)
		if tamper == nil {
			a.restore(backup)
			a.check(false, time.Minute)
		}
		violations = a.violations
	})
	return violations
}

// unreliable loses and delays some requests and replies, as remoting does when connections break.
func (a *audit) unreliable(message any, deliver func(any)) {
	switch m := actor.UnwrapEnvelopeMessage(message).(type) {
	case *wire.Request:
		if a.tamper != nil {
			m = proto.CloneOf(m)
			a.tamper(m)
			message = &actor.MessageEnvelope{Message: m, Sender: actor.UnwrapEnvelopeSender(message)}
		}
	case *wire.Reply:
	default:
		deliver(message)
		return
	}
	switch fate := rand.N(20); fate {
	case 0:
	case 1:
		time.AfterFunc(rand.N(4*time.Second), func() { deliver(message) })
	default:
		deliver(message)
	}
}

func (a *audit) startCallers() (stop func()) {
	a.caller = a.client()
	if !a.isCalm {
		a.caller.meddle.Store(new(a.unreliable))
		a.meddle(a.unreliable)
	}
	ctx, cancel := context.WithCancel(a.Context())
	var callers sync.WaitGroup
	for k := range auditedAccounts {
		callers.Go(func() {
			for last := ""; clock.Wait(ctx, rand.N(600*time.Millisecond), nil); {
				read, err := a.caller.call(fmt.Sprint(k), "", a.timeout())
				if err != nil && a.isCalm {
					a.report("a read fails: %v", err)
				}
				if err == nil && last != "" && !slices.Contains(read.Notes, "paid "+last) {
					a.report("a read lacks the earlier transfer %s", last)
				}
				if id, err := a.transfer(k); err == nil {
					last = id
				}
			}
		})
	}
	stop = func() {
		cancel()
		callers.Wait()
		a.caller.stop()
	}
	a.Cleanup(stop)
	return stop
}

func (a *audit) timeout() cluster.GrainCallOption {
	if a.isCalm {
		return cluster.WithTimeout(a.caller.Config.RequestTimeoutTime)
	}
	return cluster.WithTimeout(100*time.Millisecond + rand.N(10*time.Second))
}

// transfer records the outcome of a transfer from an account. Many reminders are due at once.
func (a *audit) transfer(from int) (id string, err error) {
	to, after := rand.N(auditedAccounts), max(rand.N(8*time.Second)-3*time.Second, 0)
	id = fmt.Sprintf("%d>%d#%d", from, to, a.transfers.Add(1))
	script := fmt.Sprintf("add -1; note paid %[1]s; note $key; tell %[4]d charge $key; "+
		"tell %[2]d charge $key, add 1, note got %[1]s; "+
		"after %[3]v %[1]s charge $key, charge-last, note reminded %[1]s", id, to, after, from)
	_, err = a.caller.call(fmt.Sprint(from), script, a.timeout())
	a.mu.Lock()
	defer a.mu.Unlock()
	a.outcomes[id] = err
	return id, err
}

func (a *audit) report(format string, args ...any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.violations = append(a.violations, fmt.Sprintf(format, args...))
}

// disturb causes one fault, and ends it after a while. The next may come before all is well again,
// unless that would lose the majority of a partition for good.
func (a *audit) disturb() {
	running := a.up()
	m, other := running[a.random.IntN(len(running))], running[a.random.IntN(len(running))]
	pause := func() { time.Sleep(time.Duration(a.random.ExpFloat64() * float64(4*time.Second))) }
	faults := []struct {
		name  string
		cause func()
	}{
		{"kill", func() { a.crash(m); pause(); a.start(m) }},
		{"kill all", func() { a.crash(running...); pause(); a.start(running...) }},
		{"restart", func() { a.stop(m); pause(); a.start(m) }},
		{"long absence", func() { a.crash(m); time.Sleep(30 * time.Second); a.start(m) }},
		{"pause", func() { a.freeze(m, true); pause(); a.freeze(m, false) }},
		{"cut off", func() { a.cutOff(m) }},
		{"partition", func() { m.Cut(other.Process); pause(); m.Heal() }},
		{"wrong clock", func() { m.SetClockError(time.Hour); pause(); m.SetClockError(0) }},
		{"slow disk", func() { m.Disk.SetSyncTime(300 * time.Millisecond); pause(); m.Disk.Heal() }},
		{"hanging disk", func() { m.Disk.SetSyncTime(simtest.Forever); pause(); m.Disk.Heal() }},
		{"full disk", func() { m.Disk.Fill(0); pause(); m.Disk.Heal() }},
		{"lost directory", func() { a.awaitCalm(); a.crash(m); a.wipe(m); a.start(m); a.awaitCalm() }},
		{"join", func() { a.grow(running...) }},
		{"leave", func() {
			if len(running) > 3 {
				a.awaitCalm()
				a.stop(m)
			}
		}},
	}
	fault := faults[a.random.IntN(len(faults))]
	a.Log(time.Now().Format(time.TimeOnly), fault.name, m.Address, other.Address)
	a.resolveJoin()
	fault.cause()
	a.meddle(a.unreliable)
	pause()
}

// resolveJoin does what a host name in Join does: it leads to the processes that run now.
func (a *audit) resolveJoin() {
	for _, m := range a.up() {
		if m.options.Raft.Join != "" {
			m.options.Raft.Join = addressesOf(a.up())
		}
	}
}

// cutOff has a machine get calls for a while, and commit none of them.
func (a *audit) cutOff(m *machine) {
	m.Silence()
	var transfers sync.WaitGroup
	for k := range auditedAccounts {
		transfers.Go(func() { _, _ = a.transfer(k) })
	}
	time.Sleep(3 * time.Second)
	m.Heal()
	transfers.Wait()
}

// replaceAll is a rolling deployment on a platform that keeps no disk.
func (a *audit) replaceAll() {
	a.awaitCalm()
	old, startsFirst := a.up(), a.random.IntN(2) == 0
	a.random.Shuffle(len(old), func(i, k int) { old[i], old[k] = old[k], old[i] })
	for _, m := range old {
		end, name := a.stop, "stop"
		if a.random.IntN(2) == 0 {
			end, name = a.crash, "kill"
		}
		a.Log(time.Now().Format(time.TimeOnly), "replace", m.Address, name, "starts first:",
			startsFirst)
		a.replace(m, end, startsFirst)
		a.meddle(a.unreliable)
	}
	a.awaitCalm()
}

func (a *audit) freeze(m *machine, isFrozen bool) {
	m.node.isUnreachable.Store(isFrozen)
	m.node.isWalledIn.Store(isFrozen)
	if isFrozen {
		m.Silence()
	} else {
		m.Heal()
	}
}

// awaitCalm waits until all partitions have their copies.
func (a *audit) awaitCalm() {
	time.Sleep(10 * time.Second)
	a.awaitHealth()
	waittest.Retry(a.T, func() error {
		for k, p := range a.partitions() {
			if len(p.Copies) != 3 || !slices.Equal(p.Copies, p.Wanted) {
				return fmt.Errorf("partition %d: %+v", k, p)
			}
		}
		return nil
	})
}

func (a *audit) ctl(args ...string) {
	var out bytes.Buffer
	if code := raftctl.Run(a.world.System, args, &out, &out); code != 0 {
		a.Fatalf("%v: got the exit code %d: %s", args, code, &out)
	}
}

// restore replaces the cluster by its founders, the first of which has a backup.
func (a *audit) restore(backup string) {
	a.crash(a.up()...)
	a.wipe(a.machines...)
	a.ctl("restore", "--all", backup, a.machines[0].options.Raft.Dir)
	a.start(a.machines[:3]...)
	a.awaitCalm()
}

// check compares the accounts with each other. With isComplete, it also compares them with the
// outcomes of the calls. It first waits for late calls, messages and reminders.
func (a *audit) check(isComplete bool, lateness time.Duration) {
	for _, n := range a.running() {
		n.meddle.Store(nil)
	}
	time.Sleep(lateness)
	notes, total := map[string]int{}, 0
	for k := range auditedAccounts {
		account := a.call(fmt.Sprint(k), "")
		total += account.Balance
		for _, note := range account.Notes {
			notes[note]++
		}
	}
	for _, key := range a.account.charged() {
		if isComplete && notes[key] == 0 {
			a.report("the witness has seen %q, which no account has stored", key)
		}
	}
	paid := 0
	for id, err := range a.outcomes {
		count := notes["paid "+id]
		switch paid += count; {
		case count > 1, count == 0 && err == nil && isComplete,
			count == 1 && err != nil && !errors.Is(err, ErrUnknown):
			a.report("%s: paid %d times, with the error %v", id, count, err)
		case notes["got "+id] != count:
			a.report("%s: got %d times, want %d", id, notes["got "+id], count)
		case notes["reminded "+id] != count:
			a.report("%s: reminded %d times, want %d", id, notes["reminded "+id], count)
		}
	}
	if a.Log(paid, "of", len(a.outcomes), "transfers have had their effect"); total != 0 || paid == 0 {
		a.report("the total is %d after %d transfers", total, paid)
	}
}
