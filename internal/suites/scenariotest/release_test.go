package scenariotest

import (
	"context"
	"fmt"
	"strings"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// A release is a version of the user's program. A command has the same effect in all releases, as
// docs/programming/deploying.md demands. Everything else may differ.
type release struct {
	version uint32
	// text is in each receipt that a command asks for, and in each error.
	text   string
	limits raft.Limits
}

// A receipt is the result of a command. Only its digest is the same in all releases.
type receipt struct {
	digest
	Version uint32 `json:",omitzero"`
	Text    string `json:",omitzero"`
}

// newRelease returns a release with a higher version than all earlier ones. Every second one has
// texts with which a burst exceeds the limit of the sessions.
func (s *scenario) newRelease() *release {
	r := &release{version: s.releaseCount, limits: raft.Limits{
		SnapshotEntries: pick(s, []int{64, 64, 512}), RetainEntries: 16,
		SessionsMax: pick(s, []int{16, 0}), SessionBytesMax: pick(s, []int{32 << 10, 48 << 10}),
	}}
	if s.seed%4 == 3 { // a leader often accepts only a part of a burst
		r.limits.UncommittedBytesMax = 2 << 10
	}
	r.text = strings.Repeat("x", s.random.IntN(20))
	if (uint64(r.version)+s.seed/4)%2 == 1 {
		r.text += strings.Repeat("x", 4<<10)
	}
	s.releaseCount++
	return r
}

func (r *release) String() string {
	return fmt.Sprintf("version %d (texts of %d bytes, sessions of %d)", r.version, len(r.text),
		r.limits.SessionBytesMax)
}

func (r *release) receipt(c command, d digest) receipt {
	if c.WantsText {
		return receipt{d, r.version, r.text}
	}
	return receipt{digest: d, Version: r.version}
}

func (r *release) refusal() error { return fmt.Errorf("version %d refuses: %s", r.version, r.text) }

// install sets the release of a program that is down.
func (p *program) install(r *release) {
	p.release, p.Options.Version = r, r.version
	if p.id != 0 {
		p.Options.Limits = r.limits
	}
}

// proposeFirstCommand proposes a command of the type that the first release has: without a time.
func (s *scenario) proposeFirstCommand(g *group) {
	type firstCommand struct{ IsRefused bool }
	request, err := raftactor.Messages[firstCommand, receipt]{}.Propose(firstCommand{true})
	s.must(err)
	s.require(func(context.Context) error {
		r := s.members[0].replicaOf(g)
		reply, err := r.run.system.Root.RequestFuture(r.PID(), request, answerTime).Result()
		if _, isApplied := reply.(*raft.Proposed); !isApplied {
			return fmt.Errorf("liveness: the first command of %v gets %v and %v", r, reply, err)
		}
		return nil
	})
}

// useNewField proposes a command that needs the release of all programs, which ends the way back.
func (s *scenario) useNewField(g *group) {
	r := s.client.replicaOf(g)
	s.require(func(ctx context.Context) error {
		c := command{Value: int(g.clock.Add(1)), Needs: r.run.release.version, Due: time.Now()}
		return r.proposeCommand(ctx, c)
	})
}

func digestOf(r receipt, err error) (digest, error) { return r.digest, err }
