package turn

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/tally"
)

// A planted replica acknowledges everything, and does to its log what alter
// says: which commands are applied when one comes.
type planted struct {
	mu    sync.Mutex
	state tally.Tally
	alter func(count int, command []byte) [][]byte
	peers []*planted
	count int
}

func (p *planted) Propose(_ context.Context, command []byte) error {
	for _, peer := range append(p.peers, p) {
		peer.mu.Lock()
		peer.count++
		for _, c := range peer.alter(peer.count, append([]byte(nil), command...)) {
			peer.state.Apply(c)
		}
		peer.mu.Unlock()
	}
	return nil
}

func (p *planted) Tally() tally.Tally {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state.Clone()
}

func (p *planted) Lead(context.Context) error { return nil }
func (p *planted) Read(context.Context) error { return load.ErrNoReads }
func (p *planted) Stop() error                { return nil }

func faithful(_ int, command []byte) [][]byte { return [][]byte{command} }

// plant is a deployment whose replicas do to their logs what these say.
func plant(alter ...func(int, []byte) [][]byte) *deployment {
	d := &deployment{}
	for _, a := range alter {
		d.here = append(d.here, &planted{alter: a})
	}
	leader := d.here[0].(*planted)
	for _, r := range d.here[1:] {
		leader.peers = append(leader.peers, r.(*planted))
	}
	d.leader = leader
	return d
}

func TestTheCheckFindsWhatAContenderDoesWrong(t *testing.T) {
	var held []byte
	tests := map[string]struct {
		deployment *deployment
		want       error
	}{
		"nothing": {plant(faithful, faithful, faithful), nil},
		"a follower loses a command": {plant(faithful, faithful, func(n int, c []byte) [][]byte {
			if n == 3 {
				return nil
			}
			return [][]byte{c}
		}), tally.ErrLost},
		"a follower changes the order": {plant(faithful, func(n int, c []byte) [][]byte {
			switch n {
			case 3:
				held = c
				return nil
			case 4:
				return [][]byte{c, held}
			}
			return [][]byte{c}
		}, faithful), tally.ErrLost},
		"a follower applies twice": {plant(faithful, faithful, func(n int, c []byte) [][]byte {
			if n == 2 {
				return [][]byte{c, c}
			}
			return [][]byte{c}
		}), tally.ErrLost},
		"no replica has anything": {
			plant(nothingAtAll, nothingAtAll, nothingAtAll),
			tally.ErrLost,
		},
		"no replica has the last ones": {plant(firstOnly, firstOnly, firstOnly), tally.ErrLost},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			l := load.New(test.deployment.leader, false, 16, 1)
			w := l.Workers[0]
			command := make([]byte, 16)
			for range 10 {
				w.Acknowledged++
				tally.Number(command, w.Proposer, w.Acknowledged)
				if err := test.deployment.leader.Propose(t.Context(), command); err != nil {
					t.Fatal(err)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
			defer cancel()
			if err := check(ctx, test.deployment.tallies, l.Workers); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
		})
	}
}

// A replica that gets on is waited for, however slow it is; one that stands still is not.
func TestTheCheckWaitsForReplicasThatGetOn(t *testing.T) {
	for name, test := range map[string]struct {
		every time.Duration // after which the third replica applies another command
		took  time.Duration
		want  error
	}{
		"slow":  {checkPatience - time.Second, 3 * (checkPatience - time.Second), nil},
		"stuck": {time.Hour, checkPatience, tally.ErrLost},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &load.Worker{Acknowledged: 3}
				replicas := make([]tally.Tally, 3)
				command := make([]byte, tally.CommandBytesMin)
				apply := func(r *tally.Tally) {
					tally.Number(command, 0, r.Applied+1)
					r.Apply(command)
				}
				for range 3 {
					apply(&replicas[0])
					apply(&replicas[1])
				}
				began, next := time.Now(), time.Now().Add(test.every)
				look := func() ([]tally.Tally, error) {
					if !time.Now().Before(next) {
						next = next.Add(test.every)
						apply(&replicas[2])
					}
					return replicas, nil
				}
				if err := check(t.Context(), look, []*load.Worker{w}); !errors.Is(err, test.want) {
					t.Errorf("got %v, want %v", err, test.want)
				}
				if took := time.Since(began); took < test.took || took > test.took+time.Second {
					t.Errorf("took %s, want %s", took, test.took)
				}
			})
		})
	}
}

func nothingAtAll(int, []byte) [][]byte { return nil }

func firstOnly(n int, c []byte) [][]byte {
	if n > 5 {
		return nil
	}
	return [][]byte{c}
}

// Two proposers whose commands are in another order on one replica only: each
// proposer's own order is right, and the sum is not.
func TestTheCheckFindsReplicasThatDisagreeOnTheOrderOfProposers(t *testing.T) {
	a, b := make([]byte, 16), make([]byte, 16)
	tally.Number(a, 0, 1)
	tally.Number(b, 1, 1)
	var one, other tally.Tally
	for _, c := range [][]byte{a, b} {
		one.Apply(c)
	}
	for _, c := range [][]byte{b, a} {
		other.Apply(c)
	}
	workers := []*load.Worker{{Proposer: 0, Acknowledged: 1}, {Proposer: 1, Acknowledged: 1}}
	if err := compare([]tally.Tally{one, one, one}, workers); err != nil {
		t.Errorf("equal replicas: %v", err)
	}
	if err := compare([]tally.Tally{one, one, other}, workers); err == nil {
		t.Error("replicas with another order passed")
	}
}

func TestACommandWhoseProposalFailedMayHaveBeenApplied(t *testing.T) {
	c := make([]byte, 16)
	tally.Number(c, 0, 1)
	var applied tally.Tally
	applied.Apply(c)
	failed := []*load.Worker{{Err: errors.New("no answer")}}
	if err := compare([]tally.Tally{applied, applied}, failed); err != nil {
		t.Errorf("applied: %v", err)
	}
	if err := compare([]tally.Tally{{}, {}}, failed); err != nil {
		t.Errorf("not applied: %v", err)
	}
	if err := compare([]tally.Tally{applied, applied}, []*load.Worker{{}}); err == nil {
		t.Error("a command that was never proposed passed")
	}
}
