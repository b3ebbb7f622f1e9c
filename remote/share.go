package raftremote

import (
	"cmp"
	"context"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/remote/internal/link"
)

// An actor system has at most one Remote that the application has started. Package raftactor uses
// that Remote if it can, and otherwise starts its own: one with a port for the members, and one
// without a port for clients. Clients thus keep their connections while members come and go, and
// the port is freed when the last member stops.

// remotes are the running Remotes of an actor system.
type remotes struct {
	mu               locks.Mutex // held while a Remote is started or stopped
	members, clients *running    // guarded by mu; the Remotes with and without a port
}

var sharedRemotes = persystem.NewSlot[remotes](nil)

// slot returns the field that stores a Remote with this address, which is empty for clients. It
// also returns the Remote of the other kind, or nil.
func (all *remotes) slot(address string) (own **running, other *running) {
	if address == "" {
		return &all.clients, all.members
	}
	return &all.members, all.clients
}

// checkCanStart returns an error if a Remote conflicts with the Remotes that are already running.
func (all *remotes) checkCanStart(r *Remote, address string) error {
	own, other := all.slot(address)
	switch {
	case *own != nil && (*own).isShared:
		return fmt.Errorf("%w, from raftactor.Open or Connect: start yours before them", ErrStarted)
	case *own != nil, r.running.Load() != nil, other != nil && !other.isShared && !r.isShared:
		return ErrStarted
	case other == nil:
		return nil
	case r.cfg.ClusterID != other.cfg.ClusterID:
		return fmt.Errorf("%w, with ClusterID %q instead of %q", ErrStarted, other.cfg.ClusterID,
			r.cfg.ClusterID)
	}
	if err := other.cfg.checkSameTrust(r.cfg); err != nil {
		return fmt.Errorf("%w: %w", ErrStarted, err)
	}
	return nil
}

// Share returns a transport for a configuration, and a function that releases it and must be called
// once. The transport belongs to t's Remote or, if that is nil, to a shared Remote of the actor
// system. want.Advertise is the member's address, or empty for a client.
//
// Only package internal/resources calls it. It is a method of this type to stay out of the API.
func (t transport) Share(system *actor.ActorSystem, want Config) (
	node.Transport, func(context.Context), error,
) {
	if t.remote != nil {
		return t, func(context.Context) {}, t.remote.checkUser(system, want)
	}
	all := sharedRemotes.Of(system)
	all.mu.Lock()
	defer all.mu.Unlock()
	own, other := all.slot(want.Advertise)
	var err error
	if *own == nil {
		err = all.startShared(system, want, other)
	} else {
		err = (*own).checkUser(system, want)
	}
	if err != nil {
		return nil, nil, err
	}
	return (*own).Transport(), all.use(*own), nil
}

// use counts a user of a Remote until it calls release. The caller holds all.mu.
func (all *remotes) use(s *running) (release func(context.Context)) {
	s.users++
	return func(ctx context.Context) {
		all.mu.Lock()
		defer all.mu.Unlock()
		s.users--
		all.stopUnused(ctx)
	}
}

// checkUser returns an error if an additional member or client must not use the Remote.
func (r *Remote) checkUser(system *actor.ActorSystem, want Config) error {
	if err := r.checkUsable(system, want); err != nil {
		return err
	}
	return r.checkFurtherUser(system, want)
}

// startShared starts a Remote that its last user stops. It inherits the settings of the Remote
// other, if that is not nil.
func (all *remotes) startShared(system *actor.ActorSystem, want Config, other *running) error {
	r, err := newShared(system, want, other)
	if err != nil {
		return err
	}
	return r.listen(system, all)
}

// newShared returns the Remote for startShared.
func newShared(system *actor.ActorSystem, want Config, other *running) (*Remote, error) {
	cfg := want
	if other != nil {
		conflict := other.cfg.checkSameTrust(want) // a member never gets the settings of a client
		if other.hasMemberTrust {
			conflict = other.checkGuards(system, want)
		}
		if conflict != nil {
			return nil, conflict
		}
		cfg = other.cfg
		if want.Advertise != "" { // a client must not weaken the members' protection
			cfg.InsecureRemoting = want.InsecureRemoting
		}
		cfg.Logger = cmp.Or(want.Logger, cfg.Logger)
		cfg.PeerTimeout = cmp.Or(want.PeerTimeout, cfg.PeerTimeout)
		cfg.QueueBytesMax = cmp.Or(want.QueueBytesMax, cfg.QueueBytesMax)
	}
	cfg.Listen, cfg.Advertise = cmp.Or(want.Listen, want.Advertise), want.Advertise
	cfg.CommandBytesMax = max(cfg.CommandBytesMax, want.CommandBytesMax, link.CommandBytesMin)
	r, err := New(cfg)
	if err != nil {
		return nil, err
	}
	r.isShared = true
	r.hasMemberTrust = r.hasMemberTrust || other != nil && other.hasMemberTrust
	return r, nil
}

// stopUnused stops the shared Remotes without users. The Remote for clients also carries this
// system's requests while it has members, so it stops last.
func (all *remotes) stopUnused(ctx context.Context) {
	for _, s := range []*running{all.members, all.clients} {
		if s == nil {
			continue
		}
		if !s.isShared || s.users > 0 {
			return
		}
		s.stop(ctx, all)
	}
}
