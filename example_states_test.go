// These examples show how to design a state, its commands and its results.

package raftactor_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A listCommand has one field for each kind of command. A caller sets exactly one.
type listCommand struct {
	Add   *addItem   `json:",omitzero"`
	Clear *clearList `json:",omitzero"`
}

type (
	addItem   struct{ Name string }
	clearList struct{}
)

func applyToList(list *[]string, c listCommand) (length int, err error) {
	switch {
	case c.Add != nil:
		*list = append(*list, c.Add.Name)
	case c.Clear != nil:
		*list = nil
	default:
		return 0, errors.New("the command is empty")
	}
	return len(*list), nil
}

// A value has one command type, so several kinds of command share a struct.
func ExampleOpen_severalKindsOfCommand() {
	ctx := context.Background()
	list, err := raftactor.Open(actor.NewActorSystem(), "list", raftactor.Options{}, applyToList)
	if err != nil {
		panic(err)
	}
	defer list.Close(ctx)
	fmt.Println(list.Propose(ctx, listCommand{Add: &addItem{"milk"}}))
	fmt.Println(list.Propose(ctx, listCommand{Clear: &clearList{}}))
	fmt.Println(list.Propose(ctx, listCommand{}))
	// Output:
	// 1 <nil>
	// 0 <nil>
	// 0 the command is empty
}

type stock struct{ Sold int }

// A sale is the result of an order. If too few items are left, it says how many.
type sale struct {
	IsRefused bool
	Left      int
}

const itemsInStock = 10

func sell(s *stock, items int) (sale, error) {
	left := itemsInStock - s.Sold
	if items > left {
		return sale{IsRefused: true, Left: left}, nil // an error would discard the result
	}
	s.Sold += items
	return sale{Left: left - items}, nil
}

// An error of the apply function reaches the caller only as text, and without a result. A refusal
// that carries data is therefore a result.
func ExampleCommandError_refusalWithData() {
	ctx := context.Background()
	shop, err := raftactor.Open(actor.NewActorSystem(), "stock", raftactor.Options{}, sell)
	if err != nil {
		panic(err)
	}
	defer shop.Close(ctx)
	for range 2 {
		result, err := shop.Propose(ctx, 7)
		fmt.Printf("%+v %v\n", result, err)
	}
	// Output:
	// {IsRefused:false Left:3} <nil>
	// {IsRefused:true Left:3} <nil>
}

func ExampleMap() {
	var ages raftactor.Map[string, int]
	ages.Set("eve", 25)
	ages.Set("ann", 30)
	ages.Set("bob", 40)
	for name, age := range ages.From("b") {
		fmt.Println(name, age)
	}
	ages.Delete("bob")
	encoded, _ := json.Marshal(ages)
	fmt.Println(ages, string(encoded))
	// Output:
	// bob 40
	// eve 25
	// map[ann:30 eve:25] {"ann":30,"eve":25}
}

// The best bids of an order book are those with the highest prices.
func ExampleMap_Backward() {
	var bids raftactor.Map[int, string]
	bids.Set(101, "ann")
	bids.Set(99, "bob")
	bids.Set(104, "eve")
	for price, name := range bids.Backward() {
		fmt.Println(price, name)
	}
	for price := range bids.BackwardFrom(100) {
		fmt.Println("the best bid up to 100 is", price)
		break
	}
	// Output:
	// 104 eve
	// 101 ann
	// 99 bob
	// the best bid up to 100 is 99
}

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
	ctx, system := context.Background(), actor.NewActorSystem()
	orders, err := raftactor.Open(system, "orders", raftactor.Options{}, (*Orders).put)
	if err != nil {
		panic(err)
	}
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
		if err != nil {
			panic(err)
		}
	}

	for request := (PageRequest{Customer: "ann"}); ; {
		page, err := purchasesOf.Get(ctx, orders, request)
		if err != nil {
			panic(err)
		}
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

func ExampleMarshalState() {
	type stock struct {
		Items    map[string]int
		Reserved int
	}
	data, err := raftactor.MarshalState(&stock{Items: map[string]int{"tea": 3}, Reserved: 1})
	if err != nil {
		panic(err)
	}
	var restored stock
	fmt.Println(raftactor.UnmarshalState(data, &restored), restored)

	// An older program drops no field.
	var older struct{ Items map[string]int }
	fmt.Println(raftactor.UnmarshalState(data, &older) != nil)
	// Output:
	// <nil> {map[tea:3] 1}
	// true
}

// A counter is a state machine that counts its commands.
type counter struct{ n int }

func (c *counter) Apply(raft.Command) ([]byte, error) {
	c.n++
	return c.Query(nil)
}

func (c *counter) Query([]byte) ([]byte, error) { return fmt.Append(nil, c.n), nil }

func (c *counter) Snapshot() (raft.View, error) { return raft.BytesView(fmt.Sprint(c.n)), nil }

func (c *counter) Restore(snapshot io.Reader) error {
	_, err := fmt.Fscan(snapshot, &c.n)
	return err
}

// A member runs your own state machine, with commands and results as bytes.
func ExampleOpenMachine() {
	ctx, system, options := context.Background(), actor.NewActorSystem(), raftactor.Options{}
	newMachine := func() raft.Machine { return &counter{} }
	member, err := raftactor.OpenMachine(system, "counter", options, newMachine)
	if err != nil {
		panic(err)
	}
	defer member.Close(ctx)
	result, err := member.Client().Propose(ctx, []byte("hello"))
	if err != nil {
		panic(err)
	}

	answer, err := member.Client().QueryLocal(ctx, nil, result.Index) // sees the command
	fmt.Println(string(result.Data), string(answer.Data), err)
	// Output: 1 1 <nil>
}
