package producttest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
)

// A journal counts the writes that follow one with a higher token.
type journal struct {
	Token   uint64
	Late    int
	Applied map[uint64]bool // by ID
}

type tokenWrite struct{ Token, ID uint64 }

func applyWrite(j *journal, w tokenWrite) (bool, error) {
	if j.Applied == nil {
		j.Applied = map[uint64]bool{}
	}
	if w.Token < j.Token {
		j.Late++
	}
	j.Token, j.Applied[w.ID] = max(j.Token, w.Token), true
	return true, nil
}

type journalValue = raftactor.Value[journal, tokenWrite, bool]

// A takeover is three processes whose leaders' actors write, and go on after their leadership.
type takeover struct {
	values  [3]*journalValue
	proxies [3]*proxytest.Proxy
	// writing gets the index of a process when its actor has written 100 times.
	writing  chan any
	lastID   atomic.Uint64
	outcomes sync.Map // the error of each write, by ID
}

func newTakeover(t *testing.T) *takeover {
	o := &takeover{writing: make(chan any, 100)}
	var listen [3]string
	var founders string
	for k := range o.proxies {
		var err error
		listen[k] = freeAddress(t)
		if o.proxies[k], err = proxytest.New(listen[k]); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(o.proxies[k].Close)
		founders += fmt.Sprintf("%d=%s,", k+1, o.proxies[k].Addr())
	}
	for k := range o.values {
		v, err := raftactor.Open(newSystem(t), "journal", raftactor.Options{
			ID: uint64(k + 1), Founders: founders, Listen: listen[k], Insecure: true,
			InMemory: true,
		}, applyWrite)
		if err != nil {
			t.Fatal(err)
		}
		o.values[k] = v
		t.Cleanup(func() { v.Close(context.Background()) })
	}
	return o
}

type proposer func(context.Context, tokenWrite) (bool, error)

// write writes with 16 in flight until ctx is done.
func (o *takeover) write(ctx context.Context, k int, token uint64, propose proposer) {
	var written atomic.Int64
	var writers sync.WaitGroup
	for range 16 {
		writers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(2 * time.Millisecond) {
				id := o.lastID.Add(1)
				_, err := propose(ctx, tokenWrite{token, id})
				if o.outcomes.Store(id, err); err == nil && written.Add(1) == 100 {
					o.writing <- k
				}
			}
		})
	}
	writers.Wait()
}

// run cuts a leader off, has two others step down, and returns the state in the end.
func (o *takeover) run(t *testing.T, isFenced bool) (end journal) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var writing sync.RWMutex // locked for reading by the writers of each actor
	for k, v := range o.values {
		_, err := v.WhileLeading(func(l *raftactor.Leadership[tokenWrite, bool]) *actor.Props {
			propose := map[bool]proposer{true: l.Propose, false: v.Propose}[isFenced]
			go func() {
				writing.RLock()
				defer writing.RUnlock()
				o.write(ctx, k, l.Token(), propose)
			}()
			return actor.PropsFromFunc(func(actor.Context) {})
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	cutOff := o.proxies[nextOf[int](t, o.writing)]
	cutOff.Silence(proxytest.ToServer, true)
	leader := nextOf[int](t, o.writing)
	cutOff.Silence(proxytest.ToServer, false)
	for range 2 {
		for o.values[leader].StepDown(ctx) != nil {
		}
		leader = nextOf[int](t, o.writing)
	}
	cancel()
	writing.Lock()
	defer writing.Unlock()
	err := o.values[leader].Read(t.Context(), func(j *journal) {
		end = journal{Late: j.Late, Applied: maps.Clone(j.Applied)}
	})
	if err != nil {
		t.Fatal(err)
	}
	return end
}

func TestAPredecessorWritesLateOnlyWithoutTheFence(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, isFenced := range map[string]bool{"fenced": true, "plain": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newTakeover(t)
			end := o.run(t, isFenced)
			t.Logf("%d late writes of %d", end.Late, len(end.Applied))
			if (end.Late == 0) != isFenced {
				t.Errorf("got %d late writes", end.Late)
			}
			for id, outcome := range o.outcomes.Range {
				err, _ := outcome.(error)
				isApplied := end.Applied[id.(uint64)]
				if isApplied != (err == nil) && !errors.Is(err, raft.ErrUnknown) {
					t.Fatalf("write %d has returned %v, and is applied: %v", id, err, isApplied)
				}
			}
		})
	}
}

func TestAClientWithATermWritesOnlyThroughItsLeader(t *testing.T) {
	simulate(t, func(t *testing.T) {
		system := newSystem(t)
		values, err := raftactor.OpenLocal(system, "sum", 2, raftactor.Options{}, addUp)
		if err != nil {
			t.Fatal(err)
		}
		addAll(t, closing(t)(values[0], nil), 1)
		s, err := closing(t)(values[1], nil).LeaderStatus(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		leader, follower, term := values[s.Id-1].PID(), values[s.Id%2].PID(), raft.Term(s.Term)
		for _, cfg := range []raft.ClientConfig{
			{Members: []*actor.PID{follower}, Term: term},
			{Members: []*actor.PID{leader}, Term: term - 1},
		} {
			client, err := raft.NewClientWithConfig(system, cfg)
			if err != nil {
				t.Fatal(err)
			}
			_, err = client.Propose(t.Context(), []byte("1"))
			expectFenced(t, err)
			client.Close()
		}
		for _, members := range [][]*actor.PID{{leader, follower}, {actor.NewPID("db1:1", leader.Id)}} {
			_, err := raft.NewClientWithConfig(system, raft.ClientConfig{Members: members, Term: term})
			if !strings.Contains(fmt.Sprint(err), "Term is set") {
				t.Errorf("got %v for %v, want an error about Term", err, members)
			}
		}
	})
}
