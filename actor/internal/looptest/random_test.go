package looptest_test

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Each schedule drives three members through loss, duplication, reordering, partitions, slow and failing
// disks, stops, membership changes, transfers and snapshots, all of them drawn from its seed.
func TestRandomSchedules(t *testing.T) {
	sampletest.SkipIfShort(t)
	if *actortest.SeedFlag != 0 {
		runSchedule(t, *actortest.SeedFlag)
		return
	}
	var sum tally
	schedules := 0
	for n := range sampletest.Rounds(t, 100) {
		runSchedule(t, uint64(n+1)).addTo(&sum)
		schedules++
	}
	t.Logf("%d schedules: %+v", schedules, sum)
	if schedules >= 100 && !t.Failed() {
		sum.expectEverythingSeen(t)
	}
}

func TestEqualSeedsGiveEqualRuns(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t)
	for seed := uint64(1); seed <= 10; seed++ {
		first, second := runSchedule(t, seed), runSchedule(t, seed)
		if a, b := first.hash.Sum64(), second.hash.Sum64(); a != b {
			t.Fatalf("seed %d: two runs differ: %x and %x, after %d and %d turns", seed, a, b, first.turns, second.turns)
		}
	}
}

// A schedule is one random run, and what it has to be judged by.
type schedule struct {
	*actortest.Chaos
	moods moods
	steps int
	hash  interface {
		Write([]byte) (int, error)
		Sum64() uint64
	}
	turns int

	commands []*asked // that were proposed; a command's number is its place, from 1
	reads    []*asked
	others   []*asked
	streams  []*randomStream
	// applied is what any machine has applied, by index.
	applied map[node.Index]string
	// version is that of all members. isDurable: their machines are databases.
	version   uint32
	isDurable bool
	// hasChangedMembers: the member with the wrong clock may have been the only voter.
	hasChangedMembers bool
	// floor is the highest index that anybody was told of.
	floor uint64
	tally tally
}

// moods are how likely each trouble is in this schedule, in thousandths of the steps.
type moods struct {
	stop, partition, change, snapshot, transfer, breakDisk, stall int
	slow                                                          bool
}

// asked is a request and what came of it.
type asked struct {
	in       *actortest.Inbox
	request  any
	floor    uint64 // when it was asked
	answered any
}

// tally counts what happened.
type tally struct {
	applied, rejected, read, lost, stops, failures, restores, changes, transfers int
	// stopsAhead are the stops of members that have applied more than they have stored.
	stopsAhead int
	// streams go on to the end, covered ones end at a snapshot, and resumed ones go on after another has ended.
	streams, covered, resumed int
	codes                     [16]int
}

func runSchedule(t *testing.T, seed uint64) *schedule {
	s := &schedule{
		Chaos: actortest.NewChaos(actortest.NewFixture(t, 1, 2, 3), seed), hash: fnv.New64a(),
		applied: map[node.Index]string{},
	}
	defer func() {
		if p := recover(); p != nil || t.Failed() {
			t.Errorf(
				"seed %d: replay with\n"+
					"\tgo test ./actor/internal/looptest -run 'TestRandomSchedules$' -seed %d",
				seed, seed)
			if p != nil {
				panic(p)
			}
		}
	}()
	s.TB = replayable{t, seed}
	s.draw()
	for range s.steps {
		s.act()
		s.look()
	}
	s.finish()
	return s
}

// replayable names the seed with each failure.
type replayable struct {
	*testing.T
	seed uint64
}

func (r replayable) Fatalf(format string, args ...any) {
	r.Helper()
	r.T.Fatalf(
		"seed %d: %s\n\tgo test ./actor/internal/looptest -run 'TestRandomSchedules$' -seed %d",
		r.seed, fmt.Sprintf(format, args...), r.seed)
}

func (r replayable) Fatal(args ...any) {
	r.Helper()
	r.Fatalf("%s", fmt.Sprint(args...))
}

// draw chooses the schedule's troubles: some of all.
func (s *schedule) draw() {
	some := func(most int) int { return s.Rng.IntN(2) * s.Rng.IntN(most+1) }
	s.steps = 2000 + s.Rng.IntN(2000)
	s.Clock.Advance(time.Second) // a clock of zero counts as unknown
	s.Lose, s.Repeat, s.Reorder = some(150), some(150), 250
	s.moods = moods{
		stop: some(6), partition: some(10), change: some(6),
		snapshot: some(10), transfer: some(6), breakDisk: some(3), stall: some(6),
		slow: s.Rng.IntN(2) == 0,
	}
	retain := []int{-1, 3, 100}[s.Rng.IntN(3)]
	entries := []int{5, 30, node.Unlimited}[s.Rng.IntN(3)]
	inMemory := []node.Index{0, 0, 20}[s.Rng.IntN(3)]
	unapplied := []int{0, 0, 100, 1000}[s.Rng.IntN(4)]
	// One clock is far ahead, and all members have a version that the commands need one by one.
	fast := node.ID(s.Rng.IntN(4))
	s.version = uint32(s.Rng.IntN(2) * 10)
	s.isDurable = s.Rng.IntN(3) == 0
	s.Configure = func(c *config.Config) {
		if c.Version = s.version; c.ID == fast {
			c.Clocks = s.ClocksAhead(fiftyYears)
		}
		c.RetainEntries, c.SnapshotEntries, c.UnappliedBytesMax = retain, entries, unapplied
		c.IsDiskQuick = c.ID%2 == 1
	}
	s.Scheduler.Trace = func(self *actor.PID, message any) {
		s.turns++
		fmt.Fprintf(s.hash, "%s: %s\n", self.Id, actortest.Describe(message))
		if s.KeepTrace {
			s.Trace = append(s.Trace, self.Id+": "+actortest.Describe(message))
		}
	}
	for id := node.ID(1); id <= 3; id++ {
		store := s.Store(id)
		store.Loses, store.Slow = true, s.moods.slow
		store.Wrap = func(l *node.MemoryLog) node.Log {
			return &actortest.ForgetfulLog{MemoryLog: l, InMemory: inMemory}
		}
		s.start(id)
	}
}

func (s *schedule) start(id node.ID) {
	pid, err := spawn.RaftActor(s.System.Root, s.Config(id), func() machine.Machine {
		switch {
		case !s.isDurable:
			return s.machine(id)
		case s.Machines[id] == nil:
			s.machine(id)
		}
		return &database{Journal: s.Machines[id]}
	})
	if err != nil {
		s.Fatal(err)
	}
	s.PIDs[id] = pid
}

// machine is a journal that compares what it applies with what the others have.
func (s *schedule) machine(id node.ID) *actortest.Journal {
	j := &actortest.Journal{}
	j.OnApply = func(c machine.Command) error {
		text := fmt.Sprintf("%d:%s, version %d, at %v", c.Term, c.Data, c.Version, c.Time)
		if needed := s.versionOf(actortest.Number(c.Data)); c.Version < needed {
			s.Fatalf("member %d applies %q at %d, which needs version %d", id, text, c.Index, needed)
		}
		if c.Time.Year() > 1970 && !s.hasChangedMembers {
			s.Fatalf("member %d applies %q at %d: one clock has moved the time", id, text, c.Index)
		}
		if before, ok := s.applied[c.Index]; ok && before != text {
			s.Fatalf("member %d applies %q at %d, where %q was applied", id, text, c.Index, before)
		}
		s.applied[c.Index] = text
		return nil
	}
	s.Machines[id] = j
	return j
}

// act does one thing.
func (s *schedule) act() {
	roll := s.Rng.IntN(1000)
	happens := func(likely int) bool {
		roll -= likely
		return roll < 0 && roll >= -likely
	}
	id := node.ID(1 + s.Rng.IntN(3))
	if s.Rng.IntN(2) == 0 { // most requests and faults should hit a member
		id = s.LikelyLeader(id)
	}
	switch {
	// A member is ahead of its disk so briefly that a random stop would hardly ever find it there.
	case happens(s.moods.stop), s.moods.stop > 0 && s.IsThere(id) && s.isAheadOfItsDisk(id):
		if s.IsThere(id) {
			s.tally.stops++
			if s.isAheadOfItsDisk(id) {
				s.tally.stopsAhead++
			}
			s.System.Root.Stop(s.PIDs[id])
		}
	case happens(s.moods.breakDisk):
		s.Store(id).Set(func(store *actortest.Store) {
			store.Slow, store.SyncErr = true, actortest.ErrTest
		})
	case happens(s.moods.partition):
		s.Network.Isolate(id, 1, 2, 3)
	case happens(s.moods.change):
		s.change(id)
	case happens(s.moods.snapshot):
		s.others = append(s.others, s.request(id, &raftpb.TakeSnapshot{}))
	case happens(s.moods.transfer):
		target := uint64(1 + s.Rng.IntN(3))
		s.others = append(s.others, s.request(id, &raftpb.TransferLeadership{Target: target}))
	case happens(s.moods.stall):
		s.Held[actorname.MemberName("g", id)+"/applier"] = true
	case happens(8):
		clear(s.Held)
	case happens(8):
		s.restart(id)
	case happens(3):
		s.Network.Heal()
	case happens(4):
		s.subscribeAt(id, uint64(s.Rng.IntN(20)), nil)
	case happens(20):
		s.grantSome()
	case happens(4):
		s.resumeSome(id)
	case happens(30):
		s.Clock.Advance(actortest.Step)
	case happens(2):
		s.Clock.Jump(actortest.Step * time.Duration(s.Rng.IntN(30)))
	case happens(60):
		s.proposeNext(id)
	case happens(30):
		consistency := raftpb.Consistency(s.Rng.IntN(5) / 4)
		s.reads = append(s.reads, s.request(id, &raftpb.Query{Consistency: consistency}))
	case happens(100):
		if s.Store(id).Storage != nil {
			s.Store(id).Complete(1 + s.Rng.IntN(5))
		}
	case s.Rng.IntN(3) == 0:
		s.DeliverOne()
	default:
		s.Turn()
	}
}

// isAheadOfItsDisk reports whether a member's machine has a command that a stop would take from its
// log.
func (s *schedule) isAheadOfItsDisk(id node.ID) bool {
	if s.Machines[id] == nil || s.Store(id).Durable == nil {
		return false
	}
	all := s.Machines[id].All()
	return len(all) > 0 && all[len(all)-1].Index > s.Store(id).Durable.LastIndex()
}

func (s *schedule) request(id node.ID, request any) *asked {
	return &asked{in: s.Ask(id, request), request: request, floor: s.floor}
}

func (s *schedule) proposeNext(id node.ID) {
	number := uint64(len(s.commands) + 1)
	s.commands = append(s.commands, s.request(id, &raftpb.Propose{
		Command: binary.BigEndian.AppendUint64(nil, number), Version: new(s.versionOf(number)),
	}))
}

// versionOf returns the version that the command with a number needs.
func (s *schedule) versionOf(number uint64) uint32 {
	return uint32(min(number/15, uint64(s.version)))
}

func (s *schedule) change(id node.ID) {
	s.hasChangedMembers = true
	m := uint64(1 + s.Rng.IntN(3))
	request := &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_DEMOTE, Id: m}
	if s.Rng.IntN(2) == 0 {
		request = &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_PROMOTE, Id: m}
	}
	s.others = append(s.others, s.request(id, request))
}

// restart mends a member's disk and starts it, if it is not there.
func (s *schedule) restart(id node.ID) {
	store := s.Store(id)
	if s.IsThere(id) || store.Storage.Open {
		return
	}
	store.Set(func(store *actortest.Store) { store.Slow, store.SyncErr = s.moods.slow, nil })
	s.start(id)
}

// look notes what has been answered.
func (s *schedule) look() {
	for _, a := range s.commands {
		s.lookAt(a)
	}
	for _, a := range s.reads {
		s.lookAt(a)
	}
}

func (s *schedule) lookAt(a *asked) {
	got := a.in.Take()
	if len(got) == 0 {
		return
	}
	if len(got) > 1 || a.answered != nil {
		s.Fatalf("%v was answered with %v, after %v", a.request, got, a.answered)
	}
	a.answered = got[0]
	switch m := a.answered.(type) {
	case *raftpb.Proposed:
		s.floor = max(s.floor, m.Index)
	case *raftpb.Answer:
		if a.request.(*raftpb.Query).Consistency == raftpb.Consistency_LINEARIZABLE {
			if m.Index < a.floor {
				s.Fatalf("a read that began when %d was known sees only %d", a.floor, m.Index)
			}
			s.floor = max(s.floor, m.Index)
		}
	}
}

// finish ends all troubles, waits until the group is well, and judges.
func (s *schedule) finish() {
	s.Helper()
	s.Network.Heal()
	s.moods, s.Lose, s.Repeat = moods{}, 0, 0
	clear(s.Held)
	for id := node.ID(1); id <= 3; id++ {
		s.Store(id).Set(func(store *actortest.Store) { store.Slow, store.SyncErr = false, nil })
		s.Store(id).Complete(1 << 30)
	}
	s.Settle()
	for id := node.ID(1); id <= 3; id++ {
		s.restart(id)
	}
	leader := s.Elect()
	s.look()
	s.commands = append(s.commands,
		s.request(leader, &raftpb.Propose{Command: binary.BigEndian.AppendUint64(nil, 1<<62)}))
	s.Pass(110) // all deadlines
	s.look()
	if _, ok := s.commands[len(s.commands)-1].answered.(*raftpb.Proposed); !ok {
		s.Fatalf("the group is well, and a command is answered with %v", s.commands[len(s.commands)-1].answered)
	}
	for _, a := range s.others {
		s.lookAt(a)
	}
	for _, all := range [][]*asked{s.commands, s.reads, s.others} {
		for _, a := range all {
			s.count(a)
		}
	}
	s.finishStreams()
	s.judge()
}

func (s *schedule) count(a *asked) {
	switch m := a.answered.(type) {
	case nil:
		s.Fatalf("%T{%v} was never answered", a.request, a.request)
	case *raftpb.Proposed:
		s.tally.applied++
	case *raftpb.Answer:
		s.tally.read++
	case *raftpb.MembersChanged:
		s.tally.changes++
	case *raftpb.LeadershipTransferred:
		s.tally.transfers++
	case *raftpb.Rejected:
		s.tally.rejected++
		s.tally.codes[m.Code]++
	}
	fmt.Fprintf(s.hash, "%T%v\n", a.answered, a.answered)
}

// judge compares the replies with the state of the machines.
func (s *schedule) judge() {
	s.Helper()
	s.Agree(1, 2, 3)
	times := map[uint64]int{}
	counts := map[node.Index]uint64{} // how many commands there are up to an index
	for k, c := range s.Machines[1].All() {
		times[actortest.Number(c.Data)]++
		counts[c.Index] = uint64(k + 1)
	}
	for k, a := range s.commands {
		n := times[actortest.Number(a.request.(*raftpb.Propose).Command)]
		switch m := a.answered.(type) {
		case *raftpb.Proposed:
			if n != 1 {
				s.Fatalf("command %d was acknowledged by %v, and is applied %d times", k+1, m, n)
			}
		case *raftpb.Rejected:
			if n > 1 || (m.Outcome == raftpb.Outcome_NOT_APPLIED && n > 0) {
				s.Fatalf("command %d was answered with %v, and is applied %d times", k+1, m, n)
			}
		default:
			if n > 0 {
				s.Fatalf("command %d was answered with %v, and is applied %d times", k+1, m, n)
			}
		}
	}
	for _, a := range s.reads {
		if m, ok := a.answered.(*raftpb.Answer); ok {
			want := uint64(0)
			for index, count := range counts {
				if index <= node.Index(m.Index) {
					want = max(want, count)
				}
			}
			if got := actortest.Number(m.Result); got != want {
				s.Fatalf("a read at %d sees %d commands, want %d", m.Index, got, want)
			}
		}
	}
	s.judgeStreams(counts)
	for _, e := range s.Events {
		switch e := e.(type) {
		case *event.Failed:
			s.tally.failures++
			if !strings.Contains(e.Err.Error(), actortest.ErrTest.Error()) {
				s.Fatalf("member %d failed: %v", e.Member, e.Err)
			}
		case *event.SnapshotRestored:
			s.tally.restores++
		}
	}
}

func (s *schedule) addTo(sum *tally) {
	sum.applied += s.tally.applied
	sum.rejected += s.tally.rejected
	sum.read += s.tally.read
	sum.lost += s.Lost
	sum.stops += s.tally.stops
	sum.stopsAhead += s.tally.stopsAhead
	sum.failures += s.tally.failures
	sum.restores += s.tally.restores
	sum.changes += s.tally.changes
	sum.transfers += s.tally.transfers
	sum.streams += s.tally.streams
	sum.covered += s.tally.covered
	sum.resumed += s.tally.resumed
	for code, n := range s.tally.codes {
		sum.codes[code] += n
	}
}

// expectEverythingSeen keeps the schedules from proving nothing.
func (sum *tally) expectEverythingSeen(t *testing.T) {
	for name, n := range map[string]int{
		"commands applied": sum.applied, "requests rejected": sum.rejected, "reads answered": sum.read,
		"messages lost": sum.lost, "stops": sum.stops, "failures": sum.failures, "restores": sum.restores,
		"membership changes": sum.changes, "transfers": sum.transfers,
		"superseded": sum.codes[raftpb.Code_SUPERSEDED],
		"streams":    sum.streams, "streams ended by a snapshot": sum.covered,
		"streams resumed":                     sum.resumed,
		"stops with unstored entries applied": sum.stopsAhead,
		"deadlines":                           sum.codes[raftpb.Code_DEADLINE],
		"stopped":                             sum.codes[raftpb.Code_STOPPED],
		"not leader":                          sum.codes[raftpb.Code_NOT_LEADER],
	} {
		if n == 0 {
			t.Errorf("no %s in all schedules: they prove nothing about it", name)
		}
	}
}
