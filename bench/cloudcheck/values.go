package main

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"golang.org/x/sync/errgroup"

	"example.com/raftactor"
)

type table struct{ Rows raftactor.Map[int, string] }

type put struct {
	Row  int
	Text string
}

type value = raftactor.Value[table, put, bool]

func apply(t *table, p put) (bool, error) {
	t.Rows.Set(p.Row, p.Text)
	return true, nil
}

// bystander is a small value beside those of the dataset. It takes the light load while the others
// are deleted.
const bystander = "bystander"

// valueNames returns the names of a dataset's values, and then the bystander's.
func valueNames(d dataset) []string {
	var names []string
	for group := range d.Groups {
		names = append(names, fmt.Sprint("group-", group))
	}
	return append(names, bystander)
}

// openAll opens values concurrently, as a process with many groups should.
func openAll(names []string, open func(name string) (*value, error)) ([]*value, error) {
	values := make([]*value, len(names))
	var opens errgroup.Group
	for i, name := range names {
		opens.Go(func() (err error) {
			values[i], err = open(name)
			return err
		})
	}
	return values, opens.Wait()
}

func closeAll(ctx context.Context, values []*value) error {
	var closes errgroup.Group
	for _, v := range values {
		closes.Go(func() error {
			if err := v.Close(ctx); !errors.Is(err, raftactor.ErrDeleted) {
				return err
			}
			return nil
		})
	}
	return closes.Wait()
}

// startValues starts a member of each value.
func startValues(system *actor.ActorSystem, d dataset, o raftactor.Options) (stopFunc, error) {
	values, err := openAll(valueNames(d), func(name string) (*value, error) {
		return raftactor.Open(system, name, o, apply)
	})
	return func(ctx context.Context) error { return closeAll(ctx, values) }, err
}

// A valueClient spreads the rows over the values of a dataset.
type valueClient struct {
	bystander *value

	mu     sync.RWMutex // is read-locked during a call
	values []*value     // guarded by mu
}

func connectValues(system *actor.ActorSystem, d dataset, o raftactor.Options) (client, error) {
	values, err := openAll(valueNames(d), func(name string) (*value, error) {
		return raftactor.Connect(system, name, addressList(founderCount), o, apply)
	})
	return &valueClient{values: values[:d.Groups], bystander: values[d.Groups]}, err
}

func (c *valueClient) write(ctx context.Context, row int, text string) error {
	c.mu.RLock()
	defer c.mu.RUnlock()
	v := c.bystander
	if len(c.values) > 0 {
		v = c.values[row%len(c.values)]
	}
	_, err := v.Propose(ctx, put{row, text})
	return err
}

// keepOnlyBystander closes the values of the dataset, and returns their names.
func (c *valueClient) keepOnlyBystander(ctx context.Context) (names []string, err error) {
	c.mu.Lock()
	values := c.values
	c.values = nil
	c.mu.Unlock()
	for _, v := range values {
		names = append(names, v.Name())
	}
	return names, closeAll(ctx, values)
}

func (c *valueClient) close(ctx context.Context) error {
	_, err := c.keepOnlyBystander(ctx)
	return errors.Join(err, c.bystander.Close(ctx))
}
