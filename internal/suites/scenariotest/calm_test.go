package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// A calm run has no fault, but all that users do. So it demands success: each error, unknown
// outcome, gap, repeated entry, problem and warning fails it, except the errors of isExpected.
func TestACalmDayHasNoError(t *testing.T) {
	runSeeds(t, *seedCount, func(s *scenario) {
		s.beCalm()
		steps := []func(){
			s.playLoad, s.playLongBurst, s.playImpatientCaller, s.playJob, s.playPlainMessages,
			s.playRollingRestart, s.playNight,
		}
		s.random.Shuffle(len(steps), func(i, k int) { steps[i], steps[k] = steps[k], steps[i] })
		s.world.OnLogRecord(s.checkRecord)
		exports, stop := s.startExports() // they report their own gaps
		defer stop()
		s.run(func() {
			for _, p := range s.members {
				p.SetLink(simtest.Link{}) // see delayFirstStart
			}
			s.awaitExports(exports)
			for _, step := range steps {
				s.playCalmly(step)
			}
			s.awaitExports(exports)
			inParallel(s.groups, s.checkFeed)
		})
	})
}

// delayFirstStart puts one founder of a calm run far away, so that the others can elect a leader
// well before the group has its ID.
func (p *program) delayFirstStart() {
	if s := p.scenario; s.isCalm && p.startCount == 0 && p.id == 1+s.seed%founderCount {
		p.SetLink(simtest.Link{Delay: 50 * time.Millisecond})
	}
}

// beCalm gives the programs the configuration of the guides.
func (s *scenario) beCalm() {
	s.isCalm, s.groups = true, s.groups[:1+s.seed%2]
	for _, p := range s.members {
		p.release.limits, p.Options.Limits = raft.Limits{}, raft.Limits{}
	}
}

// shortDeadline is the time below which a caller may give up before its result.
const shortDeadline = time.Second

// isExpected reports whether a call may fail without a fault, after it has taken some time.
func (r *replica) isExpected(ctx context.Context, err error, took time.Duration) bool {
	switch {
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() != nil && took < shortDeadline:
		return true // only the caller's own deadline leaves an outcome unknown
	case errors.Is(err, raft.ErrUnknown):
		return false
	case errors.Is(err, raft.ErrClosed):
		return r.program.running() != r.run // its program stops
	case errors.Is(err, raft.ErrOverloaded):
		// A burst outlasts its timeout, or a short deadline has no room for the backlog.
		deadline, hasDeadline := ctx.Deadline()
		return r.program.scenario.isOverloaded.Load() ||
			hasDeadline && took+time.Until(deadline) < shortDeadline
	}
	return false
}

// checkRecord reports a log record that a program should not have.
func (s *scenario) checkRecord(record string) {
	if strings.Contains(record, " level=WARN ") || strings.Contains(record, " level=ERROR ") {
		s.report("calm: a program logs %s", record)
	}
}

// playCalmly plays a step, after which no member may have a problem, and no command a second entry.
func (s *scenario) playCalmly(step func()) {
	s.episode = newEpisode(s)
	g := s.groups[0]
	s.repeatsAllowed = 0
	before, term := s.countOtherEntries(g), s.termOf(g)
	time.Sleep(s.between(100*time.Millisecond, 3*time.Second))
	step()
	s.episode.end()
	for _, g := range s.groups {
		for _, r := range replicasOf(g, s.members) {
			if problems := r.status().GetProblems(); len(problems) > 0 {
				s.report("calm: after the step, %v has the problems %v", r, problems)
			}
		}
	}
	// When the balancer moves the leader, followers give up the commands that they have passed on.
	isRebalanced := s.repeatsAllowed == 0 && s.termOf(g) > term
	if count := s.countOtherEntries(g) - before; count > s.repeatsAllowed && !isRebalanced {
		s.report("calm: the log of %v has got at least %d repeated entries", g, count)
	}
	if s.t.Failed() {
		s.t.FailNow()
	}
}

// countOtherEntries returns the entries of a log that are neither commands nor those of elections
// and of sessions. It first lets each replica open its session.
func (s *scenario) countOtherEntries(g *group) int {
	for _, r := range replicasOf(g, s.all) {
		s.must(r.serves(context.Background(), answerTime))
	}
	last := g.ledger.at(len(g.ledger.values()))
	return int(last.Index) - last.result.Length - int(s.termOf(g)) - int(g.clientCount.Load())
}

func (s *scenario) termOf(g *group) uint64 { return s.members[0].replicaOf(g).status().GetTerm() }

// slowDown lets each command of the first group take some time in all members.
func (s *scenario) slowDown(each time.Duration) (undo func()) {
	for _, p := range s.members {
		p.ail(s.groups[0], func() { time.Sleep(each) })
	}
	return func() {
		for _, p := range s.members {
			p.ail(s.groups[0], nil)
		}
	}
}

// playLoad has callers everywhere, some with short deadlines, beside a backup.
func (s *scenario) playLoad() {
	s.logf("load, and a backup")
	s.startWorkload()
	s.startPipelines()
	time.Sleep(s.between(time.Millisecond, time.Second))
	s.backUpAll()
	time.Sleep(time.Second)
}

func (s *scenario) backUpAll() {
	if hasSucceeded, output := s.raftctl("backup", s.t.TempDir()+"/backups"); !hasSucceeded {
		s.report("calm: backup --all fails:\n%s", output)
	}
}

// playLongBurst has an actor send more commands than the group can apply within RequestTimeout.
func (s *scenario) playLongBurst() {
	r := pick(s, s.all).replicaOf(s.groups[0])
	each := s.between(8*time.Millisecond, 30*time.Millisecond)
	s.logf("a burst at %v of commands that take %v", r, each)
	defer s.slowDown(each)()
	s.isOverloaded.Store(true)
	defer s.isOverloaded.Store(false)
	fitting := int(5 * time.Second / each)
	service := r.startService(2 * fitting)
	s.must(service.stop())
	if got := service.succeeded.Load(); int(got) < fitting*8/10 {
		s.report("calm: %d commands of a burst have succeeded, and %d would fit", got, fitting)
	}
}

// playImpatientCaller has a batch of commands beside a caller who often gives up.
func (s *scenario) playImpatientCaller() {
	open := replicasOf(s.groups[0], s.all)
	s.logf("batches beside short deadlines")
	defer s.slowDown(4 * time.Millisecond)()
	for _, r := range open[s.random.IntN(len(open)-1):][:2] {
		done := make(chan struct{})
		go func() {
			defer close(done)
			if err := r.startService(150).stop(); err != nil {
				s.report("%v", err)
			}
		}()
		for isOver := false; !isOver; {
			ctx, cancel := context.WithTimeout(context.Background(), 25*time.Millisecond)
			_ = r.propose(ctx, 0)
			cancel()
			select {
			case <-done:
				isOver = true
			case <-time.After(7 * time.Millisecond):
			}
		}
	}
}

// playJob has a client of its own send commands, whose callbacks take time, and shut down.
func (s *scenario) playJob() {
	r := pick(s, s.members).replicaOf(s.groups[0])
	s.logf("a job at %v", r)
	r.group.clientCount.Add(1)
	client, outcomes := raft.NewClient(r.run.system, r.PID()), make(chan error, 40)
	ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
	defer cancel()
	for _, value := range r.group.recordBlindly("ProposeAsync", cap(outcomes)) {
		request, err := raftactor.Messages[command, receipt]{}.Propose(command{Value: value})
		s.must(err)
		s.must(client.ProposeAsync(ctx, request.Command, func(_ raft.Result, err error) {
			time.Sleep(time.Millisecond)
			outcomes <- err
		}))
		time.Sleep(100 * time.Microsecond)
	}
	s.must(client.Shutdown(ctx))
	for range cap(outcomes) {
		if err := <-outcomes; err != nil {
			s.report("calm: Shutdown has succeeded, and a command has the error %v", err)
		}
	}
}

// playRollingRestart restarts each program under load, while it has requests to answer.
func (s *scenario) playRollingRestart() {
	s.logf("a rolling restart")
	s.startWorkload()
	for _, k := range s.random.Perm(len(s.all)) {
		r := s.all[k].replicaOf(s.groups[0])
		s.startPipelines()
		s.must(r.startService(20).stop())
		// After a change of the leader, followers repeat the commands that they have passed on.
		s.repeatsAllowed += 2 * pipelineLength
		stopSenders := s.startPlainSenders(r.program)
		s.restartGracefully(r.program)
		stopSenders()
	}
	time.Sleep(answerTime) // the last export resumes
}

// restartGracefully follows docs/operating/restarts.md. Half of the programs only get SIGTERM, as
// in a rollout of Kubernetes.
func (s *scenario) restartGracefully(p *program) {
	s.logf("  %v restarts", p)
	if p.id != 0 && s.random.IntN(2) == 0 {
		ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
		defer cancel()
		s.must(raftactor.Drain(ctx, p.running().system))
	}
	p.stop()
	time.Sleep(s.between(time.Millisecond, 3*time.Second))
	p.start(s.groups)
	s.require(func(context.Context) error {
		if hasSucceeded, output := s.raftctl("status", "--wait"); !hasSucceeded {
			return fmt.Errorf("calm: after a restart, status --wait fails:\n%s", output)
		}
		return nil
	})
}

// playNight has no commands, but elections, snapshots and restarts. The exports miss nothing.
func (s *scenario) playNight() {
	s.logf("an idle night")
	time.Sleep(s.between(time.Second, time.Minute))
	for range 2 {
		s.backUpAll()
		for _, p := range s.members {
			s.must(p.replicaOf(s.groups[0]).Snapshot(s.t.Context()))
			s.restartGracefully(p)
		}
	}
	s.restartGracefully(s.client)
	time.Sleep(answerTime) // the last export resumes
}
