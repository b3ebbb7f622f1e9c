package raftactor_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
	"uuid"

	"example.com/raftactor"
)

// Orders has a second index. It stores IDs, because a snapshot would have to wait for pointers that
// two Maps share.
type Orders struct {
	ByID       raftactor.Map[string, Purchase]
	ByCustomer raftactor.Map[string, uuid.UUID] // by Purchase.key
}

type Purchase struct {
	ID       uuid.UUID // chosen by the caller, because the apply function must be deterministic
	Customer string
	Placed   time.Time
	Item     string
}

// key sorts the purchases of a customer by their time, and those of one instant by their ID. Keys
// compare as text, so the time has a fixed width and zone. Unlike a binary key, this one is
// readable in "raftctl show", and can be sent in a query.
func (p Purchase) key() string {
	const fixedWidth = "2006-01-02T15:04:05.000000000Z"
	return prefixOf(p.Customer) + p.Placed.UTC().Format(fixedWidth) + "/" + p.ID.String()
}

// prefixOf quotes a name, so that no customer's prefix begins with the prefix of a different one.
// QuoteToASCII does not depend on Go's version of Unicode.
func prefixOf(customer string) string { return strconv.QuoteToASCII(customer) + "/" }

// put adds or replaces a purchase. One command changes both Maps, so readers never see them differ.
func (o *Orders) put(p Purchase) (isNew bool, _ error) {
	old, exists := o.ByID.Get(p.ID.String())
	if exists {
		o.ByCustomer.Delete(old.key())
	}
	o.ByID.Set(p.ID.String(), p)
	o.ByCustomer.Set(p.key(), p.ID)
	return !exists, nil
}

type PageRequest struct {
	Customer string
	From     string // Page.Next, or "" for the first page
}

type Page struct {
	Purchases []Purchase
	Next      string // "" on the last page
}

const pageSize = 2

// A page begins at a key, and not at an offset. Commands between two pages therefore make the
// caller neither miss nor repeat a purchase that keeps its key.
var purchasesOf = raftactor.NewQuery("purchases-of", func(o *Orders, r PageRequest) (Page, error) {
	var page Page
	prefix := prefixOf(r.Customer)
	for key, id := range o.ByCustomer.From(max(prefix, r.From)) {
		if !strings.HasPrefix(key, prefix) {
			break
		}
		if len(page.Purchases) == pageSize {
			page.Next = key
			break
		}
		p, _ := o.ByID.Get(id.String())
		page.Purchases = append(page.Purchases, p)
	}
	return page, nil
})

// This state finds a purchase by its ID, and lists the purchases of a customer in pages. The key of
// its second index has three parts: a customer, a time and a UUID.
func ExampleMap_secondIndex() {
	ctx := context.Background()
	orders, err := raftactor.Open(newSystem(), "orders", raftactor.Options{}, (*Orders).put)
	check(err)
	defer orders.Close(ctx)
	noon, lamp := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC), uuid.New()
	for _, p := range []Purchase{
		{uuid.New(), "ann", noon.Add(time.Hour), "desk"},
		{uuid.New(), "ann/2", noon, "sofa"},
		{lamp, "bob", noon, "lamp"},
		{uuid.New(), "ann", noon, "chair"},
		{lamp, "ann", noon.Add(time.Millisecond), "lamp"}, // corrects the customer
	} {
		_, err := orders.Propose(ctx, p)
		check(err)
	}

	for request := (PageRequest{Customer: "ann"}); ; {
		page, err := purchasesOf.Get(ctx, orders, request)
		check(err)
		for _, p := range page.Purchases {
			fmt.Println(p.Placed.Format(time.TimeOnly), p.Item)
		}
		if request.From = page.Next; page.Next == "" {
			break
		}
		fmt.Println("next page")
	}
	// Output:
	// 12:00:00 chair
	// 12:00:00 lamp
	// next page
	// 13:00:00 desk
}
