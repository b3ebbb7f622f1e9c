package changetest_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// rows has the test of each safe change.
var rows = map[string]func(*testing.T){
	"Change code without changing any effect or result.": testSameEffect,
	"Add a query.": testNewQuery,
	"Add a field to a command, or a kind of command.":         testNewCommandField,
	"Add a value to an enum.":                                 testNewEnumValue,
	"Add a field to the state.":                               testNewStateField,
	"Change the effect of a command, even to fix a bug.":      testNewEffect,
	"Add a field to a result, or to a type in it.":            testNewResultField,
	"Change `Options.Limits`, or the time zone of the hosts.": testNewLimits,

	"Change results, the order of their fields, or the texts of errors.": testNewResults,

	"Rename or delete a field, or change the type or the encoding of a field or a result.": testChangedField,
}

func TestSafeChanges(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for row, test := range rows {
		t.Run(row, test)
	}
}

// The types of the old program.
type (
	hall    struct{ Sold int }
	booking struct{ Seats int }
	receipt struct{ Number int }
)

func book(h *hall, b booking) (receipt, error) {
	h.Sold += b.Seats
	return receipt{h.Sold}, nil
}

var first = release(1, book)

// A versionedBooking is the command of a program that has raised Options.Version.
type versionedBooking struct {
	raftactor.Meta
	Seats    int
	Activate uint32
}

func (b versionedBooking) MinVersion() uint32 { return max(1, b.Activate) }

const activation = `{"Seats":1,"Activate":2}`

func testSameEffect(t *testing.T) {
	next := release(1, func(h *hall, b booking) (receipt, error) {
		for range b.Seats {
			h.Sold++
		}
		return receipt{h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.rollOut(first, next, 1)
		d.expectState(hall{d.sold})
	})
}

// A queriedHall is a type of its own, so that the old program lacks its query.
type queriedHall hall

var seatsLeft = raftactor.NewQuery("left", func(h *queriedHall, capacity int) (int, error) {
	return capacity - h.Sold, nil
})

func testNewQuery(t *testing.T) {
	apply := func(h *queriedHall, b booking) (receipt, error) { return book((*hall)(h), b) }
	type client = value[queriedHall, booking, receipt]
	connect := func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (service, error) {
		v, err := raftactor.Connect(s, group, o.Join, raftactor.Options{Insecure: true}, apply)
		return client{v}, err
	}
	deploy(t, first, func(d *deployment) {
		d.rollOut(first, release(1, apply), 1)
		got, err := seatsLeft.Get(d.Context(), d.fleet.Add(connect).App().(client).Value, 100)
		if want := 100 - d.sold; got != want || err != nil {
			d.Errorf("got %d, %v, want %d", got, err, want)
		}
	})
}

type cateredHall struct{ Sold, Meals int }

type cateredBooking struct {
	Seats int
	Meals []string
}

func (b cateredBooking) MinVersion() uint32 {
	if b.Meals != nil {
		return 2
	}
	return 1
}

func testNewCommandField(t *testing.T) {
	next := release(2, func(h *cateredHall, b cateredBooking) (receipt, error) {
		h.Sold += b.Seats
		h.Meals += len(b.Meals)
		return receipt{h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.rollOut(first, next, 1)
		d.sell(d.fleet.Process(2), `{"Seats":1,"Meals":["soup"]}`, 1)
		d.expectState(cateredHall{d.sold, 1})
	})
}

func TestWithoutMinVersionAnUpgradedProcessIsReadyButCannotWrite(t *testing.T) {
	sampletest.SkipIfQuick(t)
	next := release(2, book)
	deploy(t, first, func(d *deployment) {
		canary := d.startCanary(next)
		d.install(d.fleet.Process(2), next)
		ctx, cancel := context.WithTimeout(d.Context(), 10*time.Second)
		defer cancel()
		if _, err := canary.App().propose(ctx, `{"Seats":0}`, 1); err == nil {
			d.Error("got a result while a member has the old version, want an error")
		}
		d.install(d.fleet.Process(3), next)
		d.sellEverywhere()
	})
}

func testNewStateField(t *testing.T) {
	type countingHall struct{ Sold, Bookings int }
	next := release(2, func(h *countingHall, b versionedBooking) (receipt, error) {
		h.Sold += b.Seats
		if b.Version >= 2 {
			h.Bookings++
		}
		return receipt{h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.rollOut(first, next, 1)
		d.sell(d.fleet.Process(2), activation, 1)
		d.sellEverywhere()
		d.expectState(countingHall{d.sold, 4})
	})
}

func testNewEffect(t *testing.T) {
	const seatsMax = 1
	next := release(2, func(h *hall, b versionedBooking) (receipt, error) {
		if b.Version >= 2 {
			b.Seats = min(b.Seats, seatsMax)
		}
		return book(h, booking{b.Seats})
	})
	deploy(t, first, func(d *deployment) {
		const threeSeats = `{"Seats":3}`
		d.sell(d.fleet.Process(1), threeSeats, 1)
		d.sold += 2 // the old effect, which each replay must keep
		d.rollOut(first, next, 1)
		d.sell(d.fleet.Process(2), activation, 1)
		d.sell(d.fleet.Process(3), threeSeats, 1)
		d.expectState(hall{d.sold})
	})
}

func testNewResultField(t *testing.T) {
	type notedReceipt struct {
		Number int
		Note   string `json:",omitzero"`
	}
	next := release(2, func(h *hall, b versionedBooking) (notedReceipt, error) {
		h.Sold += b.Seats
		if b.Version >= 2 {
			return notedReceipt{h.Sold, "enjoy"}, nil
		}
		return notedReceipt{Number: h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.rollOut(first, next, comparedCommands)
		if got := d.sell(d.fleet.Process(2), activation, 1); !strings.Contains(got, "enjoy") {
			d.Errorf("got the result %s, want a note", got)
		}
		d.expectState(hall{d.sold})
	})
}

func TestWithoutOmitzeroAnUnusedFieldOfAResultDiverges(t *testing.T) {
	sampletest.SkipIfQuick(t)
	type notedReceipt struct {
		Number int
		Note   string
	}
	next := release(2, func(h *hall, b versionedBooking) (notedReceipt, error) {
		h.Sold += b.Seats
		return notedReceipt{Number: h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.sell(d.startCanary(next), oneSeat, comparedCommands)
		if !d.hasDiverged() {
			d.Error("got no problem, want DIVERGED")
		}
	})
}

func testNewResults(t *testing.T) {
	next := release(2, func(h *hall, b versionedBooking) (receipt, error) {
		h.Sold += b.Seats
		return receipt{1000 + h.Sold}, nil
	})
	deploy(t, first, func(d *deployment) {
		d.mayDiverge = true
		d.rollOut(first, next, comparedCommands)
		d.mayDiverge = false
		d.sellEverywhere()
		d.expectState(hall{d.sold})
	})
}

func testNewLimits(t *testing.T) {
	type namedBooking struct {
		Seats int
		Name  string
	}
	old := release(1, func(h *hall, b namedBooking) (receipt, error) {
		return book(h, booking{b.Seats})
	})
	next := withLimits(old, raft.Limits{
		CommandBytesMax: 4 << 20, SessionsMax: 64, ElectionTimeout: time.Second,
	})
	deploy(t, old, func(d *deployment) {
		d.rollOut(old, next, 1)
		large := fmt.Sprintf(`{"Seats":1,"Name":%q}`, strings.Repeat("x", 2<<20))
		d.sell(d.fleet.Process(2), large, 1)
		d.expectState(hall{d.sold})
	})
}

// testChangedField wants no such program to serve. The row allows no deployment.
func testChangedField(t *testing.T) {
	for name, next := range map[string]program{
		"renamed": release(2, func(*hall, struct{ Places int }) (int, error) { return 0, nil }),
		"deleted": release(2, func(*hall, struct{}) (int, error) { return 0, nil }),
		"retyped": release(2, func(*hall, struct{ Seats string }) (int, error) { return 0, nil }),
	} {
		simtest.Run(t, func(t *testing.T, w *simtest.World) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			options := raftactor.Options{Dir: t.TempDir(), Version: 1}
			old, err := raftactor.Open(w.System(), group, options, book)
			if err != nil {
				t.Fatal(err)
			}
			_, err = old.Propose(ctx, booking{1})
			if closeErr := old.Close(ctx); err != nil || closeErr != nil {
				t.Fatal(err, closeErr)
			}
			s, err := next(ctx, w.System(), options)
			if err == nil {
				defer s.Close(ctx)
				_, err = s.state(ctx)
			}
			if err == nil || !strings.Contains(err.Error(), "Seats") {
				t.Errorf("%s: got %v, want an error that names the field", name, err)
			}
		})
	}
}
