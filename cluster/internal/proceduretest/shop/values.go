package main

import (
	"context"
	"errors"
	"log"
	"strings"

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
	if c.Entry == "poison" {
		panic("the entry is poison")
	}
	list, _ := s.Lists.Get(c.Key)
	s.Lists.Set(c.Key, append(list, c.Entry))
	return len(list) + 1, nil
}

// values has the lists in the group "bank", and their copies in the group "cache", whose members
// have no Dir. No member sets HistoryBytes.
type values struct {
	system      *actor.ActorSystem
	bank, cache *value
	// subscriber is nil in a member.
	subscriber *actor.PID
}

func openValues(system *actor.ActorSystem, o raftactor.Options) (_ *values, err error) {
	open := func(name string) (*value, error) {
		if isClient {
			return raftactor.Connect(system, name, o.Join, raftactor.Options{TLS: o.TLS}, apply)
		}
		return raftactor.Open(system, name, o, apply)
	}
	v := &values{system: system}
	if v.bank, err = open("bank"); err != nil {
		return nil, err
	}
	o.Dir = ""
	allowMemory(&o)
	v.cache, err = open("cache")
	return v, err
}

func (v *values) append(ctx context.Context, key, entry string) error {
	_, err := v.bank.Propose(ctx, command{key, entry})
	if err == nil {
		_, err = v.cache.Propose(ctx, command{key, entry})
	}
	return err
}

func (v *values) list(ctx context.Context, key string) (text string, err error) {
	group := v.bank
	key, isCopy := strings.CutSuffix(key, "-copy")
	if isCopy {
		group = v.cache
	}
	err = group.Read(ctx, func(s *state) {
		list, _ := s.Lists.Get(key)
		text = strings.Join(list, "\n")
	})
	return text, err
}

// subscribe exports the commands of the bank, from the saved cursor on. A gap ends the process.
func (v *values) subscribe() error {
	rows, err := exported()
	if err != nil {
		return err
	}
	v.subscriber = v.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			if len(rows) == 0 {
				v.bank.Subscribe(ctx)
			} else {
				v.bank.SubscribeFrom(ctx, rows[len(rows)-1].cursor)
			}
		case *raftactor.Applied[command, int]:
			export(row{m.Command.Key, m.Command.Entry, m.Cursor})
		case *raftactor.SubscriptionEnded:
			log.Fatal("the export has stopped: ", m.Err)
		}
	}))
	return nil
}

func (v *values) close() (err error) {
	if v.subscriber != nil {
		err = v.system.Root.StopFuture(v.subscriber).Wait()
	}
	ctx := context.Background()
	return errors.Join(err, v.cache.Close(ctx), v.bank.Close(ctx))
}
