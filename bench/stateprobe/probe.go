package main

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A probe measures a subject, in a durable group of one member.
type probe[S any] struct {
	subject[S]
	settings
	results
	system *actor.ActorSystem
	member *value[S]
}

func (s subject[S]) measure(flags settings, r results) error {
	p := &probe[S]{subject: s, settings: flags, results: r, system: newSystem()}
	steps := []func(context.Context) error{p.create, p.measureSnapshot, p.measureBackup}
	if p.restart {
		steps = []func(context.Context) error{
			p.measureStart, p.measureWatchers, p.measureIdleWatchers, p.measureConnect,
		}
	}
	ctx := context.Background()
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return p.member.Close(ctx)
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(slog.DiscardHandler)
	}))
}

// open starts a member that takes snapshots only on request, so that none disturbs another figure.
func (p *probe[S]) open(group string) (*value[S], error) {
	return raftactor.Open(p.system, group, raftactor.Options{
		Dir: p.dir, ID: 1, Founders: "1=" + p.address, Insecure: true,
		Limits: raft.Limits{SnapshotEntries: raft.Unlimited},
	}, p.apply)
}

func (p *probe[S]) apply(s *S, c command) (bool, error) {
	for number := c.First; number < c.First+c.Count; number++ {
		key := keyOf(number)
		p.set(s, key, valueOf(key))
	}
	return true, nil
}

func (p *probe[S]) create(ctx context.Context) (err error) {
	if p.member, err = p.open("large"); err != nil {
		return err
	}
	return fill(ctx, p.member, p.keys)
}

func fill[S any](ctx context.Context, v *value[S], keys int) error {
	const batch = 10_000
	for first := 0; first < keys; first += batch {
		if _, err := v.Propose(ctx, command{First: first, Count: min(batch, keys-first)}); err != nil {
			return fmt.Errorf("fill the state: %w", err)
		}
	}
	return nil
}

// write sets a random key in the upper half. Watchers have the lower half.
func (p *probe[S]) write(ctx context.Context) error {
	number := p.keys - 1 - rand.N(p.keys/2)
	_, err := p.member.Propose(ctx, command{First: number, Count: 1})
	return err
}

// check reads a key, and returns an error unless it has its value.
func (p *probe[S]) check(ctx context.Context, v *value[S], number int) error {
	key := keyOf(number)
	found, err := p.get(ctx, v, key)
	if err == nil && found != valueOf(key) {
		err = fmt.Errorf("%s is %q, want %q", key, found, valueOf(key))
	}
	return err
}

// measureStart opens the member with its snapshot, until it has answered a read.
func (p *probe[S]) measureStart(ctx context.Context) (err error) {
	peak := samplePeak()
	if p.member, err = p.open("large"); err == nil {
		err = p.check(ctx, p.member, p.keys-1)
	}
	p.Figures["start peak"] = peak() / restingBytes()
	return err
}
