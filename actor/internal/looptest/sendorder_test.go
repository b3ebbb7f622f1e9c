package looptest_test

import (
	"testing"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
)

// An orderLog is what a member did in which order: "send" with entries, and "sync".
type orderLog []string

type orderedTransport struct {
	node.Transport
	log *orderLog
}

func (o orderedTransport) Register(
	group string, id node.ID, inbox node.Receiver,
) (node.Link, error) {
	link, err := o.Transport.Register(group, id, inbox)
	return orderedLink{link, o.log}, err
}

type orderedLink struct {
	node.Link
	log *orderLog
}

func (o orderedLink) Send(to node.ID, address string, e *node.PeerEnvelope) {
	for _, m := range e.Messages {
		if entries, ok := m.(*node.AppendEntries); ok && len(entries.Entries) > 0 {
			*o.log = append(*o.log, "send")
		}
	}
	o.Link.Send(to, address, e)
}

type orderedStore struct {
	config.Store
	log *orderLog
}

func (o orderedStore) Open(group string, id node.ID) (node.Storage, error) {
	storage, err := o.Store.Open(group, id)
	return scriptedStorage{storage, func(seq uint64, done func(uint64, error)) bool {
		*o.log = append(*o.log, "sync")
		return storage.Sync(seq, done)
	}}, err
}

// §10.2.1: the disks of the followers work beside that of the leader.
func TestTheLeaderSendsEntriesBeforeItSyncsThem(t *testing.T) {
	f := actortest.NewFixture(t, 1, 2, 3)
	logs := map[node.ID]*orderLog{1: {}, 2: {}, 3: {}}
	f.Configure = func(c *config.Config) {
		c.Transport = orderedTransport{c.Transport, logs[c.ID]}
		c.Store = orderedStore{c.Store, logs[c.ID]}
	}
	f.SpawnFounders()
	leader := f.Elect()
	f.Apply(leader, "a")
	log := logs[leader]
	*log = nil
	f.Apply(leader, "b")
	if len(*log) < 3 || (*log)[0] != "send" || (*log)[1] != "send" || (*log)[2] != "sync" {
		t.Errorf("the leader did %v, want two sends and then the sync", *log)
	}
}

// scriptedStorage answers syncs as a test has it.
type scriptedStorage struct {
	node.Storage
	sync func(seq uint64, done func(uint64, error)) bool
}

func (s scriptedStorage) Sync(seq uint64, done func(uint64, error)) bool { return s.sync(seq, done) }
