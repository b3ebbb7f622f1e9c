package raftactor_test

import (
	"context"
	"fmt"
	"time"

	"example.com/raftactor"
)

type lock struct {
	Owner string
	Token uint64
	Until time.Time
}

// A claim takes the lock, or renews it. A Lease of zero releases it.
type claim struct {
	raftactor.Meta
	Owner string
	Lease time.Duration
}

// applyClaim returns the lock, so the caller sees whether it is the owner.
func applyClaim(l *lock, c claim) (lock, error) {
	if !c.Time.Before(l.Until) { // the lock is free, or its lease has expired
		*l = lock{Owner: c.Owner, Token: c.Index}
	}
	if l.Owner == c.Owner {
		l.Until = c.Time.Add(c.Lease)
	}
	return *l, nil
}

// Alarm schedules an empty claim for the end of the lease, which frees the lock.
func (l *lock) Alarm() (at time.Time, command claim, ok bool) {
	return l.Until, claim{}, l.Owner != ""
}

// A distributed lock takes its time and its fencing token from Meta.
func ExampleMeta() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "lock", raftactor.Options{}, applyClaim)
	check(err)
	defer v.Close(ctx)
	take := func(owner string, lease time.Duration) lock {
		l, err := v.Propose(ctx, claim{Owner: owner, Lease: lease})
		check(err)
		return l
	}
	first := take("ann", time.Hour)
	fmt.Println("the owner is", take("bob", time.Hour).Owner)
	take("ann", 0)
	second := take("bob", time.Hour)
	fmt.Println(second.Owner, "has a higher token:", second.Token > first.Token)
	// Output:
	// the owner is ann
	// bob has a higher token: true
}

// The state has the method Alarm, so the leader proposes its command when the time has come.
func ExampleAlarmer() {
	ctx := context.Background()
	v, err := raftactor.Open(newSystem(), "lock", raftactor.Options{}, applyClaim)
	check(err)
	defer v.Close(ctx)
	for change, err := range v.Watch(ctx) {
		check(err)
		switch {
		case change.Command == nil:
			v.Submit(ctx, claim{Owner: "ann", Lease: 50 * time.Millisecond})
		case change.Result.Owner == "":
			fmt.Println("the lock has expired")
			return
		case change.Command.Owner != "":
			fmt.Println(change.Result.Owner, "has the lock")
		}
	}
	// Output:
	// ann has the lock
	// the lock has expired
}
