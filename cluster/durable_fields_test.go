package raftcluster

import (
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
)

// releaseWith returns a release whose accounts have a state of any type. change runs for each text
// that is not empty.
func releaseWith[S any](change func(*S)) release {
	kind := kindWith("account", Keep, func(_ actor.Context, s *S, text string) account {
		if text != "" {
			change(s)
		}
		return account{}
	})
	return release{[]string{"account"}, []*cluster.Kind{kind}}
}

// storedState returns the state of the only account.
func storedState[S any](e *estate) (state S) {
	e.Helper()
	for g, err := range Grains[S](e.Context(), e.running()[0].provider, "account") {
		if err != nil {
			e.Fatal(err)
		}
		state = *g.State
	}
	return state
}

// A warningLog has the records of all machines from the level of warnings on.
type warningLog struct {
	mu      sync.Mutex
	records []string
}

func (l *warningLog) Write(record []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.records = append(l.records, string(record))
	return len(record), nil
}

// take returns the records since the last call.
func (l *warningLog) take() (records []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	records, l.records = l.records, nil
	return records
}

// recordWarnings applies to the machines that start from now on.
func (e *estate) recordWarnings() *warningLog {
	log := new(warningLog)
	e.systemOptions = append(e.systemOptions,
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		}))
	return log
}

type (
	invoice    struct{ Number int }
	refundable struct{ Number, Refund int }
)

// rollBackAnInvoice leaves an account with a refund, and a program that does not know refunds.
func (e *estate) rollBackAnInvoice() {
	e.deploy(releaseWith(func(s *struct{ Open refundable }) { s.Open = refundable{1, 50} }),
		e.machines...)
	e.call("ann", "refund")
	e.deploy(releaseWith(func(s *struct{ Open invoice }) { s.Open = invoice{s.Open.Number + 1} }),
		e.machines...)
	e.call("ann", "")
}

func TestATurnThatMayMisplaceAFieldIsDiscarded(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.rollBackAnInvoice()
		_, err := e.running()[0].call("ann", "next")
		if !errors.Is(err, ErrDiscarded) || !strings.Contains(err.Error(), `declares "Refund"`) {
			e.Errorf("got %v, want a discarded turn with the remedy", err)
		}
		if got := storedState[struct{ Open refundable }](e).Open; got != (refundable{1, 50}) {
			e.Errorf("got %v, want the first invoice", got)
		}
	})
}

func TestTheStatusNamesTheFieldOfAnAbandonedCanaryWithItsRemedy(t *testing.T) {
	type canary struct {
		ByName map[string]struct{ Bonus int }
	}
	type next struct {
		ByName map[string]struct{ Points int }
	}
	type cured struct {
		ByName map[string]struct{ Points, Bonus int }
	}
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(s *canary) {
			s.ByName = map[string]struct{ Bonus int }{strings.Repeat("long", 100): {5}}
		}), e.machines...)
		e.call("ann", "bonus")
		e.deploy(releaseWith(func(*next) {}), e.machines...)
		const remedy = `deploy a program that declares "Bonus" there`
		if _, err := e.running()[0].call("ann", ""); err == nil ||
			!strings.Contains(err.Error(), remedy) {
			e.Errorf("got %v, want %q", err, remedy)
		}
		e.running()[0].awaitProblem(e.T, remedy)
		e.deploy(releaseWith(func(*cured) {}), e.machines...)
		e.call("ann", "")
		e.awaitHealth()
	})
}

func TestAGrainCanBeReadAlthoughANewFieldMakesItsStateTooLarge(t *testing.T) {
	type wider struct {
		Number   int
		Currency string
	}
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(s *[]invoice) { *s = make([]invoice, 30_000) }), e.machines...)
		e.call("ann", "fill")
		e.deploy(releaseWith(func(s *[]wider) { *s = (*s)[:2] }), e.machines...)
		e.call("ann", "")
		e.call("ann", "shrink")
		if got := len(storedState[[]wider](e)); got != 2 {
			e.Errorf("got %d entries, want 2", got)
		}
	})
}

// A price reads the field Amount of an older program as Cents.
type price struct{ Cents int }

func (p *price) UnmarshalJSON(data []byte) error {
	var stored struct{ Cents, Amount int }
	err := json.Unmarshal(data, &stored)
	p.Cents = stored.Cents + stored.Amount
	return err
}

// migrateAPrice leaves an account with an amount, and a program that reads it as a price.
func (e *estate) migrateAPrice() {
	e.deploy(releaseWith(func(s *struct{ Price struct{ Amount int } }) { s.Price.Amount = 5 }),
		e.machines...)
	e.call("ann", "set")
	e.deploy(releaseWith(func(*struct{ Price price }) {}), e.machines...)
}

func TestAReadSavesWhatUnmarshalJSONHasMigrated(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.migrateAPrice()
		e.call("ann", "")
		if got := storedState[struct{ Price struct{ Cents int } }](e).Price.Cents; got != 5 {
			e.Errorf("got %d cents, want 5", got)
		}
	})
}

func TestFollowingTheRemedyForAMovedFieldKeepsItsValue(t *testing.T) {
	type wallet struct{ Credit int }
	type before struct {
		Credit int
		Wallet struct{}
	}
	type both struct {
		Credit int
		Wallet wallet
	}
	type after struct{ Wallet wallet }
	simulateAlone(t, func(e *estate) {
		e.deploy(releaseWith(func(s *before) { s.Credit = 100 }), e.machines...)
		e.call("ann", "pay in")
		e.deploy(releaseWith(func(*after) {}), e.machines...)
		_, _ = e.running()[0].call("ann", "")
		e.running()[0].awaitProblem(e.T, "copies its value to any field that replaces it")
		e.deploy(releaseWith(func(s *both) { *s = both{Wallet: wallet{s.Credit}} }), e.machines...)
		e.call("ann", "migrate")
		e.deploy(releaseWith(func(*after) {}), e.machines...)
		e.call("ann", "")
		if got := storedState[after](e).Wallet.Credit; got != 100 {
			e.Errorf("got a credit of %d, want 100", got)
		}
	})
}
