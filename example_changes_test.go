package raftactor_test

import (
	"context"
	"fmt"
	"time"

	"example.com/raftactor"
)

// The first element has the present state, and each further one a command.
func ExampleValue_Watch() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for change, err := range v.Watch(ctx) {
		if err != nil {
			panic(err)
		}
		if change.Command != nil {
			fmt.Println(*change.Command, "leaves", change.State.Accounts)
			break
		}
		fmt.Println("at first:", change.State.Accounts)
		v.Submit(ctx, transfer{"ann", "bob", 30})
	}
	// Output:
	// at first: map[]
	// {ann bob 30} leaves map[ann:70 bob:30]
}

var balanceOf = raftactor.NewQuery("balance", func(b *bank, name string) (int, error) {
	return b.Accounts[name], nil
})

// A query reads or watches a part of the state. It is made once, in a variable of the package:
//
//	var balanceOf = raftactor.NewQuery("balance", func(b *bank, name string) (int, error) {
//		return b.Accounts[name], nil
//	})
func ExampleQuery() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "bank", raftactor.Options{}, apply)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for balance, err := range balanceOf.Watch(ctx, v, "bob") {
		fmt.Println("bob has", balance, err)
		if balance > 0 {
			break
		}
		v.Submit(ctx, transfer{"ann", "bob", 30})
	}
	fmt.Println(balanceOf.Get(ctx, v, "ann"))
	// Output:
	// bob has 0 <nil>
	// bob has 30 <nil>
	// 70 <nil>
}

// A lock is free again when its time is over.
type lock struct {
	Owner string
	Until time.Time
}

// A claim takes the lock if that is free. One without an owner only lets it expire.
type claim struct {
	raftactor.Meta
	Owner string
	For   time.Duration
}

func applyClaim(l *lock, c claim) (owner string, err error) {
	if !c.Time.Before(l.Until) {
		*l = lock{c.Owner, c.Time.Add(c.For)}
	}
	return l.Owner, nil
}

func (l *lock) Alarm() (at time.Time, command claim, ok bool) {
	return l.Until, claim{}, l.Owner != ""
}

// The state has the method Alarm, so the leader proposes its command when the time has come.
func ExampleAlarmer() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "lock", raftactor.Options{}, applyClaim)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for change, err := range v.Watch(ctx) {
		switch {
		case err != nil:
			panic(err)
		case change.Command == nil:
			v.Submit(ctx, claim{Owner: "ann", For: 50 * time.Millisecond})
		case change.Result == "":
			fmt.Println("the lock has expired")
			return
		case change.Command.Owner != "":
			fmt.Println(change.Result, "has the lock")
		}
	}
	// Output:
	// ann has the lock
	// the lock has expired
}
