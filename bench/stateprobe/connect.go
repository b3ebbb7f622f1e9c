package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/raftactor"
)

const smallKeys = 100

// measureConnect compares reads of one key through Connect with those in a group of 100 keys. The
// two take turns. It is the last step, so its values end with the process.
func (p *probe[S]) measureConnect(ctx context.Context) error {
	member, err := p.open("small")
	if err != nil {
		return err
	}
	if err := fill(ctx, member, smallKeys); err != nil {
		return err
	}
	system, options := newSystem(), raftactor.Options{Insecure: true}
	small, err := raftactor.Connect(system, "small", p.address, options, p.apply)
	if err != nil {
		return err
	}
	large, err := raftactor.Connect(system, "large", p.address, options, p.apply)
	if err != nil {
		return err
	}

	var smallTimes, largeTimes []float64
	for begin := time.Now(); len(largeTimes) == 0 || time.Since(begin) < p.duration; {
		seconds, err := p.timeRead(ctx, small, smallKeys)
		if err != nil {
			return fmt.Errorf("read one of %d keys: %w", smallKeys, err)
		}
		smallTimes = append(smallTimes, seconds)
		seconds, err = p.timeRead(ctx, large, p.keys)
		if err != nil {
			return fmt.Errorf("read one of %d keys: %w", p.keys, err)
		}
		largeTimes = append(largeTimes, seconds)
	}
	p.Figures["connect"] = median(largeTimes)
	p.Figures["connect ratio"] = median(largeTimes) / median(smallTimes)
	return nil
}

func (p *probe[S]) timeRead(ctx context.Context, v *value[S], keys int) (float64, error) {
	begin := time.Now()
	err := p.check(ctx, v, rand.N(keys))
	return time.Since(begin).Seconds(), err
}

func median(all []float64) float64 {
	slices.Sort(all)
	return all[len(all)/2]
}
