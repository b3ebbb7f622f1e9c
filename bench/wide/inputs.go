package main

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/typepb"

	"example.com/raftactor"
)

// A step is the command of 16 bytes that bench measures.
type step struct{ A, B int }

var smallStep = step{1, 2}

func addStep(total *int, s step) (int, error) {
	*total += s.A
	return *total, nil
}

// ignore is the apply function for a command that has no effect.
func ignore[C any](*int, C) (int, error) { return 0, nil }

// An order is a command as applications have them.
type order struct {
	ID       string
	Customer string
	Placed   time.Time
	Address  struct{ Street, City, Country string }
	Labels   map[string]string
	Items    []item
}

type item struct {
	SKU      string
	Name     string
	Quantity int
	Price    float64
	Tags     []string
}

// orderSizes are the sizes of orders in JSON, with their names in the rows.
var orderSizes = []struct {
	name  string
	bytes int
}{{"300B", 300}, {"2KB", 2000}, {"64KB", 64_000}}

var smallOrder = newOrder(300)

// newOrder returns an order with about this size in JSON.
func newOrder(bytes int) order {
	const emptyBytes, itemBytes = 210, 94
	o := order{
		ID: "ord-20270105-0001", Customer: "ann@example.com",
		Placed: time.Date(2027, 1, 5, 12, 0, 0, 5000, time.UTC),
		Labels: map[string]string{"channel": "web", "tier": "gold"},
	}
	o.Address.Street, o.Address.City, o.Address.Country = "1 Main Street", "Springfield", "US"
	for k := range max(1, (bytes-emptyBytes)/itemBytes) {
		o.Items = append(o.Items, item{
			fmt.Sprintf("SKU-%06d", k), "A blue widget", k%5 + 1, 19.99, []string{"sale", "new"},
		})
	}
	return o
}

// newMessage returns a nested protobuf message of about this size.
func newMessage(bytes int) *typepb.Type {
	const fieldBytes = 50
	m := &typepb.Type{Name: "ord-20270105-0001"}
	for k := range max(1, bytes/fieldBytes) {
		m.Fields = append(m.Fields, &typepb.Field{
			Name: fmt.Sprintf("SKU-%06d", k), TypeUrl: "A blue widget, on sale and new",
			Number: int32(k),
		})
	}
	return m
}

// A shop counts its orders, and keeps the last one.
type shop struct {
	Count int
	Last  order
}

type (
	shopGroup = group[shop, order, int]
	shopHost  = host[shop, order, int]
)

func takeOrder(s *shop, o order) (int, error) {
	s.Count, s.Last = s.Count+1, o
	return s.Count, nil
}

var (
	orderCount = raftactor.NewQuery("orderCount", func(s *shop, _ int) (int, error) {
		return s.Count, nil
	})
	lastOrder = raftactor.NewQuery("lastOrder", func(s *shop, _ int) (order, error) {
		return s.Last, nil
	})
)

// A record is an entry of a large state. With its key, it has about 140 bytes in JSON.
type record struct {
	Name    string
	Email   string
	Balance int64
	Active  bool
	Updated time.Time
}

func newRecord(k int) record {
	return record{
		Name: fmt.Sprint("User ", k), Email: fmt.Sprintf("user%d@example.com", k),
		Balance: int64(k), Active: true, Updated: time.Unix(1_800_000_000+int64(k), 0).UTC(),
	}
}

// intKey returns the key of entry k. The keys are distinct, and not in ascending order.
func intKey(k int) int64 { return int64(k) * 7919 % 100_000_007 }

func stringKey(k int) string { return fmt.Sprintf("user%08d", intKey(k)) }
