package raftactor_test

import (
	"context"
	"errors"
	"fmt"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// export copies each total to a database, from where it has stopped before.
func export(ctx context.Context, sum *raftactor.Value[int, int, int], db *database) error {
	for record, err := range sum.Follow(ctx, db.cursor) { // "" means the first command
		if err != nil {
			return err
		}
		if record.Err != nil {
			continue // the apply function has refused this command
		}
		if err := db.insert(record.Cursor, record.Result); err != nil {
			return err
		}
	}
	return nil
}

// An export fails at its second row, and its next run continues with that row.
func ExampleValue_Follow() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sum, err := raftactor.Open(newSystem(), "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())
	for _, n := range []int{1, 20, 300} {
		sum.Submit(ctx, n)
	}
	db := &database{rows: make(chan int, 3)}
	fmt.Println(export(ctx, sum, db))
	go export(ctx, sum, db)
	fmt.Println(<-db.rows, <-db.rows, <-db.rows)
	// Output:
	// the database is down
	// 1 21 321
}

var totalOf = raftactor.NewQuery("total", func(total *int, _ struct{}) (int, error) {
	return *total, nil
})

// cache shows the total, and then each new one. After a gap, it starts again.
func cache(ctx context.Context, sum *raftactor.Value[int, int, int], show func(int)) error {
	for {
		total, cursor, err := totalOf.GetWithCursor(ctx, sum, struct{}{})
		if err != nil {
			return err
		}
		show(total)
		for record, err := range sum.Follow(ctx, cursor) { // begins right after that total
			if err != nil && !errors.Is(err, raft.ErrCompacted) {
				return err
			} else if err == nil && record.Err == nil {
				show(record.Result)
			}
		}
	}
}

func ExampleQuery_GetWithCursor() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	sum, err := raftactor.Open(newSystem(), "sum", raftactor.Options{}, add)
	check(err)
	defer sum.Close(context.Background())
	_, err = sum.Propose(ctx, 1)
	check(err)
	totals := make(chan int)
	go cache(ctx, sum, func(total int) { totals <- total })
	fmt.Println(<-totals)
	sum.Submit(ctx, 20)
	fmt.Println(<-totals)
	// Output:
	// 1
	// 21
}
