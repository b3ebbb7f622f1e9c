//go:build unix

package faulttest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

// An operation is a call with its result. The times are those of the test, which is never paused.
type operation struct {
	at         string
	verb       verb
	value      int
	outcome    outcome
	result     digest
	detail     string
	begin, end time.Duration
}

// position orders operations: a read comes after the command that made its state.
func (o operation) position() int {
	if o.verb == propose {
		return 2 * o.result.Length
	}
	return 2*o.result.Length + 1
}

// checkHistory returns the first anomaly in the operations of a group that ends with a list.
func checkHistory(history []operation, final []int) error {
	states, results := []digest{{}}, map[int]digest{}
	for k, value := range final {
		if _, ok := results[value]; ok {
			return fmt.Errorf("applied twice: %d", value)
		}
		results[value] = states[k].with(value)
		states = append(states, results[value])
	}
	var effective []operation
	for _, o := range history {
		if o.verb == propose {
			result, isApplied := results[o.value]
			delete(results, o.value)
			if anomaly := checkOutcome(o, result, isApplied); anomaly != "" {
				return fmt.Errorf("%s: %+v", anomaly, o)
			}
			if isApplied && o.outcome == unknown { // at any time after its beginning
				o.outcome, o.result, o.end = acknowledged, result, math.MaxInt64
			}
		}
		if o.outcome != acknowledged {
			continue
		}
		if o.result.Length >= len(states) || o.result != states[o.result.Length] {
			return fmt.Errorf("no prefix of the final list: %+v", o)
		}
		if o.verb == watch || o.verb == watchQuery { // it may be behind, but not ahead
			o.begin = 0
		}
		effective = append(effective, o)
	}
	if len(results) > 0 {
		return fmt.Errorf("applied, but never proposed: %v", results)
	}
	return checkOrder(effective)
}

func checkOutcome(o operation, result digest, isApplied bool) (anomaly string) {
	switch {
	case o.outcome == unclassified:
		return "an error without exactly one outcome"
	case o.outcome == notApplied && isApplied:
		return "applied, but reported as not applied"
	case o.outcome == acknowledged && !isApplied:
		return "acknowledged, but lost"
	case o.outcome == acknowledged && o.result != result:
		return "a wrong result"
	}
	return ""
}

// checkOrder decides linearizability without a search: the results allow only one order, apart from
// reads of the same state. No operation may have ended before an earlier one in it began.
func checkOrder(operations []operation) error {
	slices.SortFunc(operations, func(a, b operation) int {
		return cmp.Or(cmp.Compare(a.position(), b.position()), cmp.Compare(a.begin, b.begin))
	})
	var latest operation
	for _, o := range operations {
		if o.end < latest.begin {
			return fmt.Errorf("not linearizable: %+v has missed %+v", latest, o)
		}
		if o.begin > latest.begin {
			latest = o
		}
	}
	return nil
}

func TestAnomaliesAreFound(t *testing.T) {
	one := digest{}.with(1)
	first := operation{verb: propose, value: 1, outcome: acknowledged, result: one, end: 1}
	for want, c := range map[string]struct {
		second operation
		final  []int
	}{
		"<nil>":            {operation{verb: propose, outcome: unknown}, []int{1, 2}},
		"applied twice":    {operation{}, []int{1, 1}},
		"never proposed":   {operation{}, []int{1, 3}},
		"but lost":         {operation{}, nil},
		"as not applied":   {operation{verb: propose, outcome: notApplied}, []int{1, 2}},
		"exactly one":      {operation{verb: propose, outcome: unclassified}, []int{1}},
		"wrong result":     {operation{verb: propose, outcome: acknowledged}, []int{1, 2}},
		"not linearizable": {operation{verb: read, outcome: acknowledged}, []int{1}},
		"no prefix":        {operation{outcome: acknowledged, result: one.with(2)}, []int{1}},
	} {
		c.second.value, c.second.begin, c.second.end = 2, 2, 3
		got := checkHistory([]operation{first, c.second}, c.final)
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
