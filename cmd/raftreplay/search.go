package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"runtime"
	"sync"
	"time"
)

// A trial is a test with a seed and an order. All its runs should have the same schedule and
// result.
type trial struct {
	test        string
	seed, order uint64
}

func (t trial) String() string {
	return fmt.Sprintf("%s, seed %d, order %d", t.test, t.seed, t.order)
}

// errFailed is the error of a search that has found a failing trial, and has already printed it.
var errFailed = errors.New("a test has failed")

// search runs the trials, with one process for each CPU. After a failure or the time limit, it
// starts no more trials, but lets the running ones finish. It prints the reports of failures last.
func search(ctx context.Context, b binary, tests []string, out io.Writer) error {
	var (
		running sync.WaitGroup
		slots   = make(chan struct{}, runtime.GOMAXPROCS(0))
		mu      sync.Mutex
		failure error // guarded by mu, as are out and last
		last    bytes.Buffer
	)
	start := time.Now()
	for t := range b.trials(tests) {
		slots <- struct{}{}
		mu.Lock()
		hasFailed := failure != nil
		mu.Unlock()
		if hasFailed || b.duration > 0 && time.Since(start) > b.duration {
			break
		}
		running.Go(func() {
			defer func() { <-slots }()
			var report bytes.Buffer
			err := try(ctx, b, t, &report)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				_, err = report.WriteTo(out)
			}
			last.Write(report.Bytes())
			failure = cmp.Or(failure, err)
		})
	}
	running.Wait()
	_, err := last.WriteTo(out)
	return cmp.Or(failure, err)
}

func (o options) trials(tests []string) iter.Seq[trial] {
	return func(yield func(trial) bool) {
		for seed := range o.seeds.all {
			for order := range o.orders.all {
				for _, test := range tests {
					if !yield(trial{test, seed, order}) {
						return
					}
				}
			}
		}
	}
}

// try runs a trial as often as the flag -count asks. The trial fails if its runs differ.
func try(ctx context.Context, b binary, t trial, report *bytes.Buffer) error {
	var first outcome
	hasStrayed := false
	for k := range b.count {
		start := time.Now()
		got, err := b.run(ctx, t)
		if err != nil {
			return err
		}
		if k == 0 {
			first = got
		}
		differs := got.fingerprint != first.fingerprint || got.hasPassed != first.hasPassed
		hasStrayed = hasStrayed || differs
		if b.isVerbose || b.printsTurns || !got.hasPassed && (k == 0 || differs) {
			report.Write(got.output)
		}
		verdict := "ok  "
		if !got.hasPassed {
			verdict = "FAIL"
		}
		fmt.Fprintf(report, "%s %v: fingerprint %s (%.1f s)\n", verdict, t, got.fingerprint,
			time.Since(start).Seconds())
	}
	if hasStrayed {
		fmt.Fprintf(report, "the runs differ: -turns shows where, and \"go doc %s\" lists the "+
			"causes\n", importPath)
	} else if first.hasPassed {
		return nil
	}
	fmt.Fprintf(report, "to repeat it: %s\n", b.lineOf(t))
	return errFailed
}
