package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	"example.com/raftactor"
)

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
	check(err)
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
		old[id], err = raftactor.Open(newSystem(), "hall", options(id, 1), oldBook)
		check(err)
	}
	fmt.Println(old[1].Propose(ctx, oldBooking{Seats: capacity}))
	upgrade := func(id uint64) *raftactor.Value[hall, booking, int] {
		check(old[id].Close(ctx))
		v, err := raftactor.Open(newSystem(), "hall", options(id, 2), book)
		check(err)
		check(v.Read(ctx, func(*hall) {})) // it has caught up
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
	check(err)
	fmt.Println(v.Propose(ctx, booking{Seats: 1}))
	// Output:
	// 10 <nil>
	// 11 <nil>
	// 12 <nil>
	// 0 sold out
}
