package group

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/persist"
)

// Config has the settings of a member, as in raftactor.Options. They are valid.
type Config struct {
	Name string
	// ID is zero if it is not set.
	ID            uint64
	Founders      []raft.Member
	Join, Address string
	Learner       bool
	Dir           string
	Version       uint32
	Limits        raft.Limits
	Logger        hclog.Logger
}

// Start starts a member, which closes the host in the end, or after an error.
func Start(
	system *actor.ActorSystem, h *host.Host, cfg Config, newMachine func() raft.Machine,
) (*Member, error) {
	m := newMember(system, h, cfg.Name, cfg.Version)
	if err := m.spawn(cfg, newMachine); err != nil {
		m.stop(nil)
		return nil, errors.Join(err, h.Close(context.Background()))
	}
	go m.settle(cfg.Learner)
	return m, nil
}

// Connect returns the way to the members at a list of addresses with commas.
func Connect(
	system *actor.ActorSystem, h *host.Host, name, addresses string, version uint32,
) *Member {
	m := newMember(system, h, name, version)
	m.contacts = membersAt(name, splitAddresses(addresses)...)
	m.pid, m.client, m.isClient = m.contacts[0], m.newClient(m.contacts...), true
	return m
}

func newMember(system *actor.ActorSystem, h *host.Host, name string, version uint32) *Member {
	m := &Member{system: system, name: name, host: h, version: version}
	m.running, m.stop = context.WithCancelCause(context.Background())
	m.stopped = make(chan struct{})
	return m
}

func (m *Member) spawn(cfg Config, newMachine func() raft.Machine) (err error) {
	founders, contacts := cfg.Founders, splitAddresses(cfg.Join)
	if _, err := os.Stat(filepath.Join(cfg.Dir, persist.RepairedFile)); err == nil && cfg.Dir != "" {
		for _, founder := range founders {
			contacts = append(contacts, founder.Address)
		}
		founders = nil // the member founds no group, because others may have its data
	}
	m.id, m.contacts = raft.ID(max(cfg.ID, 1)), membersAt(m.name, contacts...)
	if cfg.Join != "" {
		if cfg.Dir != "" {
			m.idFile = filepath.Join(cfg.Dir, m.name+".member")
		}
		if m.id, err = m.join(cfg); err != nil {
			return err
		}
	}
	// Events may use them before Spawn returns.
	m.pid = actor.NewPID(async.Address(m.system), raft.Name(m.name, m.id))
	m.client = m.newClient(m.pid)
	context.AfterFunc(m.running, m.client.Close) // requests end with those of a failed member
	m.settleOnEvents(cfg.Learner)
	_, err = raft.Spawn(m.system.Root, raft.Config{
		Group: m.name, ID: m.id, Members: founders, Contacts: contacts,
		Store: m.host.Store, Transport: m.host.Transport,
		Version: cfg.Version, Limits: cfg.Limits, Logger: cfg.Logger,
		OnFailure: m.stop, OnStopped: m.onStopped,
	}, newMachine)
	// Another member may have this name later.
	m.process, _ = m.system.ProcessRegistry.GetLocal(m.pid.Id)
	return err
}
