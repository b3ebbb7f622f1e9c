package raftremote

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
)

// SharePort starts the shared Remote of an actor system without a listener, and returns the
// configuration of a remoting that listens for it at want's address. With a client's certificate,
// the Remote has only clients, and the port serves only remoting. release must be called once.
//
// Only package internal/resources calls it. It is a method of this type to stay out of the API.
func (transport) SharePort(system *actor.ActorSystem, want Config) (
	_ *remote.Config, release func(context.Context), _ error,
) {
	address, listen := want.Advertise, cmp.Or(want.Listen, want.Advertise)
	want.Listen = listen
	if err := checkAddress(address); err != nil {
		return nil, nil, fmt.Errorf("in Address: %w", err)
	}
	if err := want.validateAddresses(); err != nil {
		return nil, nil, err
	}
	if want.TLS.isOfClient() {
		if err := want.TLS.checkDialable(address); err != nil {
			return nil, nil, err
		}
		want.Listen, want.Advertise = "", ""
	}
	all := sharedRemotes.Of(system)
	all.mu.Lock()
	defer all.mu.Unlock()
	own, other := all.slot(want.Advertise)
	if *own != nil && want.Advertise != "" {
		return nil, nil, fmt.Errorf("a member listens at %s already, so remoting cannot share its "+
			"port: call cluster.New and StartMember before raftactor.Open", (*own).address)
	}
	var err error
	if *own == nil {
		err = all.attachShared(system, want, other)
	} else {
		err = (*own).checkUser(system, want)
	}
	if err != nil {
		return nil, nil, err
	}
	host, port, _ := net.SplitHostPort(listen) // it has been validated
	number, _ := strconv.Atoi(port)
	if net.ParseIP(host).To4() == nil && net.ParseIP(host) != nil {
		host = "[" + host + "]" // remoting joins the host and the port with a plain colon
	}
	options := append((*own).Options(), remote.WithAdvertisedHost(address))
	return remote.Configure(host, number, options...), all.use(*own), nil
}

// attachShared is like startShared, but leaves the listening to remoting.
func (all *remotes) attachShared(system *actor.ActorSystem, want Config, other *running) error {
	r, err := newShared(system, want, other)
	if err != nil {
		return err
	}
	return r.start(system, all, want.Advertise, nil)
}

// isOfClient reports whether t, which may be nil, has a valid certificate of a client.
func (t *TLS) isOfClient() bool {
	return t != nil && t.identity().Certificate != nil && t.identity().System == ""
}

// checkDialable returns an error if members could not dial a client with this certificate at an
// address, as remoting does for its replies.
func (t *TLS) checkDialable(address string) error {
	id := t.identity()
	host, _, _ := net.SplitHostPort(address)
	if err := t.validate(Config{TLS: t}); err != nil {
		return err
	}
	if err := cmp.Or(checkHost(id, host), t.verify(id.Certificate, true)); err != nil {
		return fmt.Errorf("members dial a client of a cluster to reply, so it needs a certificate "+
			"for the host of %s, as from raftctl certs --clients: %w%s", address, err,
			t.describeFiles())
	}
	return nil
}
