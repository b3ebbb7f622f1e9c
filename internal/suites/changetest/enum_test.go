package changetest_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// An oldClass and a newClass are two versions of an enum that rejects unknown values.
type (
	oldClass string
	newClass string
)

func (c oldClass) MarshalText() ([]byte, error) { return []byte(c), nil }
func (c newClass) MarshalText() ([]byte, error) { return []byte(c), nil }

func (c *oldClass) UnmarshalText(text []byte) error { return parseClass(c, text, "", "stalls") }

func (c *newClass) UnmarshalText(text []byte) error {
	return parseClass(c, text, "", "stalls", "box")
}

func parseClass[T ~string](c *T, text []byte, known ...T) error {
	if *c = T(text); !slices.Contains(known, *c) {
		return fmt.Errorf("unknown class %q", text)
	}
	return nil
}

type classBooking[T ~string] struct {
	Seats int
	Class T
}

func (b classBooking[T]) MinVersion() uint32 {
	if b.Class == "box" {
		return 2
	}
	return 1
}

func bookClass[T ~string](h *hall, b classBooking[T]) (T, error) {
	h.Sold += b.Seats
	return b.Class, nil
}

// followClasses starts a client of a version. It follows all commands so far, and returns the last
// record, or the one at which its loop has ended.
func followClasses[T ~string](
	d *deployment, version uint32,
) (last raftactor.Record[classBooking[T], T], err error) {
	type client = value[hall, classBooking[T], T]
	connect := func(_ context.Context, s *actor.ActorSystem, o raftactor.Options) (service, error) {
		options := raftactor.Options{Insecure: true, Version: version}
		v, err := raftactor.Connect(s, group, o.Join, options, bookClass[T])
		return client{v}, err
	}
	ctx, cancel := context.WithTimeout(d.Context(), time.Minute)
	defer cancel()
	count := 0
	for last, err = range d.fleet.Add(connect).App().(client).Follow(ctx, "") {
		if count++; count == d.sold {
			break
		}
	}
	return last, err
}

func testNewEnumValue(t *testing.T) {
	old, next := release(1, bookClass[oldClass]), release(2, bookClass[newClass])
	deploy(t, old, func(d *deployment) {
		d.rollOut(old, next, 1)
		d.sell(d.fleet.Process(2), `{"Seats":1,"Class":"box"}`, 1)
		d.expectState(hall{d.sold})
		upgraded, err := followClasses[newClass](d, 2)
		if err != nil || upgraded.Result != "box" {
			d.Errorf("an upgraded subscriber: got %q, %v, want box", upgraded.Result, err)
		}
		if older, err := followClasses[oldClass](d,
			1); err == nil || older.Cursor != upgraded.Cursor {
			d.Errorf("an older subscriber: got %v at %s, want an error at %s", err, older.Cursor,
				upgraded.Cursor)
		}
	})
}
