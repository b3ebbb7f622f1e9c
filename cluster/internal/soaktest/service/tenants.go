package service

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

// TenantPrefix begins the name of each tenant.
const TenantPrefix = "tenant-"

// tenants has a group for each tenant, as in docs/programming/groups.md. It is safe for concurrent
// use.
type tenants struct {
	system  *actor.ActorSystem
	options raftactor.Options

	mu     sync.Mutex
	values map[string]*ledger // guarded by mu
}

func newTenants(system *actor.ActorSystem, options raftactor.Options) *tenants {
	return &tenants{system: system, options: options, values: map[string]*ledger{}}
}

func (t *tenants) openStored() error {
	stored, err := raftactor.StoredGroups(t.system, t.options)
	for _, name := range stored {
		if strings.HasPrefix(name, TenantPrefix) {
			err = errors.Join(err, t.open(context.Background(), name))
		}
	}
	return err
}

func (t *tenants) open(_ context.Context, name string) error {
	v, err := raftactor.Open(t.system, name, t.options, count)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.values[name] = v
	go t.closeAfterDeletion(v)
	return nil
}

// closeAfterDeletion forgets a tenant that any process has deleted.
func (t *tenants) closeAfterDeletion(v *ledger) {
	<-v.Done()
	if err := v.Err(); err != nil && !errors.Is(err, raftactor.ErrDeleted) {
		log.Panicf("%s has failed: %v", v.Name(), err)
	}
	_ = v.Close(context.Background()) // it repeats the error
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.values, v.Name())
}

func (t *tenants) find(name string) (*ledger, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if v := t.values[name]; v != nil {
		return v, nil
	}
	return nil, fmt.Errorf("%s is not open", name)
}

// increment returns the number of the tenant's commands, including this one.
func (t *tenants) increment(ctx context.Context, name string) (int64, error) {
	v, err := t.find(name)
	if err != nil {
		return 0, err
	}
	return v.Propose(ctx, name)
}

func (t *tenants) delete(ctx context.Context, name string) error {
	v, err := t.find(name)
	if err != nil {
		return err
	}
	return v.Delete(ctx)
}

func (t *tenants) shutDown(ctx context.Context) (err error) {
	t.mu.Lock()
	values := maps.Clone(t.values)
	t.mu.Unlock()
	for _, v := range values {
		if failure := v.Shutdown(ctx); !errors.Is(failure, raftactor.ErrDeleted) {
			err = errors.Join(err, failure)
		}
	}
	return err
}
