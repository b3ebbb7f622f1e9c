package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

type (
	state struct {
		Lists raftactor.Map[string, []string]
	}
	command struct{ Key, Entry string }
	value   = raftactor.Value[state, command, int]
)

func apply(s *state, c command) (length int, err error) {
	if c.Entry == "poison" && variant != "corrected" {
		panic("the entry is poison")
	}
	if c.Entry == "right" && variant == "faulty" {
		c.Entry = "wrong"
	}
	if hasExpired(c.Entry) {
		return 0, nil
	}
	list, _ := s.Lists.Get(c.Key)
	s.Lists.Set(c.Key, append(list, c.Entry))
	return len(list) + 1, nil
}

// hasExpired is a planted mistake: it compares an entry "until-MILLISECONDS" with the clock.
func hasExpired(entry string) bool {
	var end int64
	_, err := fmt.Sscanf(entry, "until-%d", &end)
	return err == nil && time.Now().UnixMilli() >= end
}

// values spreads the lists whose keys are numbers over some groups. A member that fails does not
// end the process, because the other groups go on.
type values struct {
	system  *actor.ActorSystem
	options raftactor.Options
	count   int

	mu     sync.Mutex
	groups map[string]*value // guarded by mu
}

func openValues(system *actor.ActorSystem, options raftactor.Options, count int) (*values, error) {
	v := &values{system: system, options: options, count: count, groups: map[string]*value{}}
	errs := make([]error, count)
	var opening sync.WaitGroup
	for k := range count {
		opening.Go(func() { errs[k] = v.open(groupName(k)) })
	}
	opening.Wait()
	if variant == "orders" {
		errs = append(errs, v.open(variant))
	}
	return v, errors.Join(errs...)
}

func groupName(k int) string {
	if k == 0 {
		return "bank"
	}
	return fmt.Sprint("shop-", k)
}

func (v *values) open(name string) error {
	group, err := raftactor.Open(v.system, name, v.options, apply)
	if err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.groups[name] = group
	return nil
}

func (v *values) groupOf(key string) *value {
	v.mu.Lock()
	defer v.mu.Unlock()
	if k, err := strconv.Atoi(key); err == nil {
		return v.groups[groupName(k%v.count)]
	}
	return v.groups[key]
}

func (v *values) append(ctx context.Context, key, entry string) error {
	_, err := v.groupOf(key).Propose(ctx, command{key, entry})
	return err
}

func (v *values) list(ctx context.Context, key string) (text string, err error) {
	err = v.groupOf(key).Read(ctx, func(s *state) {
		list, _ := s.Lists.Get(key)
		text = strings.Join(list, "\n")
	})
	return text, err
}

func (v *values) close() (err error) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, group := range v.groups {
		err = errors.Join(err, group.Close(context.Background()))
	}
	return err
}
