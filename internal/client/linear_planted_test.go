package client

import (
	"errors"
	"io"
	"maps"
	"testing"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/memory"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Faults that an implementation could have, and the kind of finding to which each must lead.
var planted = map[string]struct {
	kind  string
	plant func(t *trial)
}{
	"reads see what the member has": {"history", func(t *trial) {
		t.hooks.consistency = raftpb.Consistency_LOCAL
	}},
	"reads see an old copy":             {"history", machines(asReadsOld)},
	"answers are of another index":      {"replies", machines(asReadsOld)},
	"some commands are applied twice":   {"exactly once", machines(asAppliesTwice)},
	"streams and machines differ":       {"streams", machines(asAppliesTwice)},
	"a machine leaves commands out":     {"machines", machines(asLeavesOut)},
	"a machine panics":                  {"failures", panicsOnce},
	"tries leave their session":         {"exactly once", requests(withoutSession)},
	"results are lost":                  {"history", replies(withoutResult)},
	"an unknown outcome is denied":      {"outcomes", replies(denied)},
	"results never arrive":              {"liveness", replies(neverDone)},
	"unknown outcomes are acknowledged": {"exactly once", replies(acknowledged)},
	"some replies do not come":          {"replies", replies(seldom)},
	"a disk forgets what it has synced": {"exactly once", stores(asForgetful)},
	"a disk is said to have synced":     {"durability", stores(asForgetful)},
	"a snapshot has no sessions":        {"machines", stores(asSessionless)},
	"sessions are not in a snapshot":    {"sessions", stores(asSessionless)},
	"a request is forwarded twice":      {"exactly once", forwardsTwice},
	"users of Clients propose again":    {"exactly once", insists},
}

func machines(make func(*dictionary) machine.Machine) func(*trial) {
	return func(t *trial) { t.hooks.machine = make }
}

func requests(change func(any) any) func(*trial) {
	return func(t *trial) { t.hooks.request = change }
}

func replies(change func(any) any) func(*trial) {
	return func(t *trial) { t.hooks.reply = change }
}

func stores(wrap func(config.Store) config.Store) func(*trial) {
	return func(t *trial) { t.hooks.config = func(c *config.Config) { c.Store = wrap(c.Store) } }
}

// A checker that cannot fail proves nothing: each mistake is found within a few schedules.
func TestPlantedMistakesAreFound(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for name, mistake := range planted {
		t.Run(name, func(t *testing.T) {
			for seed := uint64(1); seed <= 100; seed++ {
				if _, failure := runTrial(t, seed, mistake.plant); failure.is(mistake.kind) {
					t.Logf("found by seed %d", seed)
					return
				}
			}
			t.Errorf("no finding of the kind %q in 100 schedules", mistake.kind)
		})
	}
}

func asReadsOld(d *dictionary) machine.Machine     { return &readsOld{dictionary: d} }
func asAppliesTwice(d *dictionary) machine.Machine { return appliesTwice{d} }
func asLeavesOut(d *dictionary) machine.Machine    { return &leavesOut{dictionary: d} }
func asForgetful(s config.Store) config.Store      { return forgetfulStore{s} }
func asSessionless(s config.Store) config.Store    { return sessionlessStore{s} }

// readsOld answers queries from a copy that it renews from time to time.
type readsOld struct {
	*dictionary
	copy    dictionary
	queries int
}

func (m *readsOld) Query(key []byte) ([]byte, error) {
	if m.queries++; m.queries%10 == 1 {
		m.copy.values = maps.Clone(m.values)
	}
	return m.copy.Query(key)
}

// appliesTwice applies every tenth command twice.
type appliesTwice struct{ *dictionary }

func (m appliesTwice) Apply(c machine.Command) ([]byte, error) {
	if c.Index%10 == 0 {
		if _, err := m.dictionary.Apply(c); err != nil {
			return nil, err
		}
	}
	return m.dictionary.Apply(c)
}

// leavesOut applies nine of ten commands.
type leavesOut struct {
	*dictionary
	commands int
}

func (m *leavesOut) Apply(c machine.Command) ([]byte, error) {
	if m.commands++; m.commands%10 == 0 {
		return nil, nil
	}
	return m.dictionary.Apply(c)
}

// panicsOnce makes one machine panic once, without a reason.
func panicsOnce(t *trial) {
	panicked := false
	t.hooks.machine = func(d *dictionary) machine.Machine {
		upset := d.onApply
		d.onApply = func(c machine.Command) error {
			if c.Index == 10 && !panicked {
				panicked = true
				panic("not the trial's doing")
			}
			return upset(c)
		}
		return d
	}
}

// forwardsTwice has a transport between processes deliver a request as often as its envelope.
func forwardsTwice(t *trial) {
	t.hooks.forwardTwice = true
	t.weather.betweenProcesses, t.weather.sessionless, t.weather.repeat = true, t.weather.clients, 500
}

// insists has people propose again what a Client does not dare to.
func insists(t *trial) {
	t.hooks.insist = true
	t.weather.realClients, t.weather.sessionless = 1000, t.weather.clients
}

// withoutSession is a proposal that may be applied as often as it is sent.
func withoutSession(request any) any {
	if m, ok := request.(*raftpb.Propose); ok {
		return &raftpb.Propose{Command: m.Command, TimeoutMs: m.TimeoutMs, Tag: m.Tag}
	}
	return request
}

func withoutResult(reply any) any {
	if m, ok := reply.(*raftpb.Proposed); ok {
		return &raftpb.Proposed{Index: m.Index, Term: m.Term, Tag: m.Tag}
	}
	return reply
}

func denied(reply any) any {
	if m, ok := reply.(*raftpb.Rejected); ok && m.Outcome == raftpb.Outcome_UNKNOWN {
		m = proto.Clone(m).(*raftpb.Rejected)
		m.Outcome = raftpb.Outcome_NOT_APPLIED
		return m
	}
	return reply
}

func neverDone(reply any) any {
	if m, ok := reply.(*raftpb.Proposed); ok {
		return &raftpb.Rejected{
			Code: raftpb.Code_DEADLINE, Outcome: raftpb.Outcome_UNKNOWN, Tag: m.Tag,
		}
	}
	return reply
}

func acknowledged(reply any) any {
	if m, ok := reply.(*raftpb.Rejected); ok && m.Outcome == raftpb.Outcome_UNKNOWN {
		return &raftpb.Proposed{Index: 1, Term: 1, Tag: m.Tag}
	}
	return reply
}

// seldom lets nine of ten replies through.
func seldom(reply any) any {
	if m, ok := reply.(interface{ GetTag() uint64 }); ok && m.GetTag()%10 == 0 {
		return nil
	}
	return reply
}

// A forgetfulStore says that all is durable, and makes nothing so.
type forgetfulStore struct{ config.Store }

func (s forgetfulStore) Open(group string, id node.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	return forgetfulStorage{storage}, err
}

type forgetfulStorage struct{ node.Storage }

func (forgetfulStorage) Sync(uint64, func(uint64, error)) bool { return true }

// A sessionlessStore gives snapshots back without their sessions.
type sessionlessStore struct{ config.Store }

func (s sessionlessStore) Open(group string, id node.ID) (node.Storage, error) {
	storage, err := s.Store.Open(group, id)
	return sessionlessStorage{storage}, err
}

type sessionlessStorage struct{ node.Storage }

func (s sessionlessStorage) OpenSnapshot(meta node.SnapshotMeta) (node.SnapshotReader, error) {
	state, err := s.Storage.OpenSnapshot(meta)
	if err != nil {
		return nil, err
	}
	defer state.Close()
	_, own, err := session.ReadHeader(state, state.Size())
	if err != nil {
		return nil, err
	}
	machine, err := io.ReadAll(own)
	whole := append(session.EncodeHeader(&session.Table{}), machine...)
	return memory.NewSnapshotReader(whole), errors.Join(err)
}
