package main

import (
	"context"
	"fmt"
	"runtime/pprof"
	"sync"
	"time"
)

const (
	// quickOperations limits the operations of a row with -quick. They suffice for a burst.
	quickOperations = 32
	// quickTimeout is the time after which a row counts as hanging.
	quickTimeout = 3 * time.Minute
)

// tryAll runs each selected row once. The tables run at the same time, because they mostly wait for
// new groups to elect their leaders.
func tryAll(tables []*table) {
	var all sync.WaitGroup
	for _, t := range tables {
		all.Go(func() {
			defer t.close()
			for _, r := range t.selected() {
				try(r)
			}
		})
	}
	all.Wait()
}

// try labels the row's goroutines, so that the traceback of a panic names the row.
func try(r *row) {
	watchdog := time.AfterFunc(quickTimeout, func() {
		panic(fmt.Sprintf("the row %s has not ended after %v", r.name, quickTimeout))
	})
	defer watchdog.Stop()
	pprof.Do(background, pprof.Labels("row", r.name), func(context.Context) {
		r.load(min(r.operations, quickOperations))
	})
}
