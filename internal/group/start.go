package group

import (
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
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
	Skip          []raft.Index
	Limits        raft.Limits
	Logger        hclog.Logger
}

// Start starts a member, which closes the host in the end, or after an error.
func Start(
	system *actor.ActorSystem, h *host.Host, cfg Config, newMachine func() raft.Machine,
) (*Member, error) {
	m := newMember(system, h, cfg.Name, cfg.Version)
	m.logger, m.shared = cfg.Logger, processes.Of(system)
	if err := m.spawn(cfg, newMachine); err != nil {
		m.stop(nil)
		return nil, errors.Join(err, h.Close(context.Background()))
	}
	return m, nil
}

// Connect returns the way to the members at a list of addresses with commas.
func Connect(
	system *actor.ActorSystem, h *host.Host, name, addresses string, version uint32,
) *Member {
	m := newMember(system, h, name, version)
	m.contacts = membersAt(name, host.SplitList(addresses)...)
	return m.outsider()
}

// outsider returns the way to the contacts that does not lead through this member.
func (m *Member) outsider() *Member {
	o := newMember(m.system, m.host, m.name, m.version)
	o.contacts, o.isClient = m.contacts, true
	o.pid, o.client = m.contacts[0], m.newClient(m.contacts...)
	return o
}

func newMember(system *actor.ActorSystem, h *host.Host, name string, version uint32) *Member {
	m := &Member{system: system, name: name, host: h, version: version}
	m.running, m.stop = context.WithCancelCause(context.Background())
	m.stopped = make(chan struct{})
	return m
}

func (m *Member) spawn(cfg Config, newMachine func() raft.Machine) (err error) {
	if m.tombstones, err = m.host.FinishErasing(m.name); err != nil {
		return err
	}
	contacts := cfg.contacts()
	m.contacts, m.choice = membersAt(m.name, contacts...), newChoice(m, cfg)
	m.id = raft.ID(max(cfg.ID, 1))
	stored := m.host.Stored(m.name, m.id)
	if err := m.checkRivals(cfg, stored); err != nil {
		return err
	}
	founders, err := m.identify(cfg, stored)
	if err != nil {
		return err
	}
	if cfg.ID == 0 && m.id != 1 { // the group or the directory had the ID
		stored = m.host.Stored(m.name, m.id)
	}
	life, store := newLife(m, cfg), m.host.Store
	if len(founders) > 1 {
		store = m.host.FounderStore()
	}
	m.pid, err = raft.Spawn(life, raft.Config{
		Group: m.name, ID: m.id, Members: founders, Contacts: contacts,
		Store: store, Transport: m.host.Transport,
		Version: cfg.Version, Skip: cfg.Skip, Limits: cfg.Limits, Logger: cfg.Logger,
		OnFailure: m.stop, OnStopped: m.onStopped,
	}, newMachine)
	if err != nil {
		return err
	}
	m.pid = actor.NewPID(m.pid.Address, m.pid.Id)
	// Another member may have this name later.
	m.process, _ = m.system.ProcessRegistry.GetLocal(m.pid.Id)
	m.client = m.newClient(m.pid)
	context.AfterFunc(m.running, m.client.Close) // requests end with those of a failed member
	// Of two rivals that start at the same time, at least one finds the other now.
	if err := m.checkRivals(cfg, stored); err != nil {
		return errors.Join(err, m.Close(context.Background()))
	}
	m.shared.add(m)
	go life.start(m.running)
	return nil
}
