package scenariotest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// faults each take a program that has had none in this episode, and last until the repair.
var faults = map[string]func(*scenario, *program){
	"stop":      (*scenario).stop,
	"kill":      (*scenario).kill,
	"restart":   (*scenario).restart,
	"power off": (*scenario).powerOff,
	"silence":   (*scenario).silence,
	"partition": (*scenario).partition,
	"cut":       (*scenario).cutOneRoute,
	"distance":  (*scenario).moveAway,
	"clock":     (*scenario).stepClock,

	"slow apply":       func(s *scenario, p *program) { s.slowApply(p, slowMachine) },
	"hung apply":       func(s *scenario, p *program) { s.slowApply(p, hungMachine) },
	"slow Read":        func(s *scenario, p *program) { s.slowRead(p, slowMachine) },
	"hung Read":        func(s *scenario, p *program) { s.slowRead(p, hungMachine) },
	"panic":            func(s *scenario, p *program) { s.poison(p) },
	"slow disk":        func(s *scenario, p *program) { s.slowDisk(p, slowDisk) },
	"hung disk":        func(s *scenario, p *program) { s.slowDisk(p, hungDisk) },
	"full disk":        (*scenario).fillDisk,
	"mildly slow disk": (*scenario).slowDiskMildly,

	"network comes and goes": func(s *scenario, p *program) { s.recur(p, p.Silence, p.Heal) },
	"freezes come and go":    func(s *scenario, p *program) { s.recur(p, p.freeze, p.thaw) },
	"disk comes and goes": func(s *scenario, p *program) {
		s.recur(p, func() { p.Disk.SetSyncTime(simtest.Forever) }, p.Disk.Heal)
	},

	"panic everywhere": func(s *scenario, _ *program) { s.poison(s.members...) },
	"all disks slow":   (*scenario).slowAllDisks,
	"all disks full":   (*scenario).fillAllDisks,
	"all power off":    (*scenario).powerOffAll,
	"flood":            (*scenario).flood,
}

// stops are the faults that stop a process.
var stops = []string{"kill", "power off", "stop"}

// causeNextFault causes the faults in turn, so that a few seeds in a row have all of them.
func (s *scenario) causeNextFault() {
	names := slices.Sorted(maps.Keys(faults))
	s.turn++
	s.cause(names[s.turn%uint64(len(names))])
}

func (s *scenario) causeAnyFault() { s.cause(pick(s, slices.Sorted(maps.Keys(faults)))) }

func (s *scenario) causeStop() { s.cause(pick(s, stops)) }

// cause causes a fault at a random program. What it draws from the seed does not depend on the
// product, so that the seed repeats the schedule.
func (s *scenario) cause(name string) {
	e := s.episode
	candidates := without(s.members, slices.Collect(maps.Keys(e.victims))...)
	if len(candidates) == 0 {
		return
	}
	victim := pick(s, candidates)
	s.logf("fault: %s, %v", name, victim)
	e.victims[victim], e.hasStop = true, e.hasStop || slices.Contains(stops, name)
	e.faultCount.Add(1)
	faults[name](s, victim)
}

// endFaults ends all that needs no restart.
func (s *scenario) endFaults() {
	s.episode.endFaults()
	for _, p := range s.members {
		p.Heal()
		p.Disk.Heal()
		p.SetLink(simtest.Link{})
		p.SetClockError(0)
		for _, g := range s.groups {
			p.ail(g, nil)
		}
	}
	if s.episode.areDisksFull { // a store notices its room in a second, and its leader in another
		time.Sleep(2 * time.Second)
	}
}

func (s *scenario) stop(p *program) {
	s.episode.lost[p] = true
	s.episode.callers.Go(p.stop)
	time.Sleep(electionTimeout) // until then, its members are not lost for certain
}

func (s *scenario) kill(p *program) {
	s.episode.lost[p] = true
	p.outage.begin()
	p.Kill()
	s.episode.callers.Go(p.stop)
}

func (s *scenario) restart(p *program) {
	p.Kill()
	p.stop()
	time.Sleep(s.between(time.Millisecond, 2*time.Second))
	p.start(s.groups)
}

func (s *scenario) powerOff(p *program) {
	p.LosePower()
	s.kill(p)
}

func (s *scenario) powerOffAll(*program) {
	s.cutAllPower()
	for _, p := range s.members {
		s.episode.victims[p] = true
		s.kill(p)
	}
}

// cutAllPower has all hosts lose their power at once, in the middle of syncs.
func (s *scenario) cutAllPower() {
	for _, p := range s.members {
		p.Disk.SetSyncTime(s.between(time.Millisecond, 50*time.Millisecond))
	}
	s.startPipelines()
	time.Sleep(s.between(5*time.Millisecond, 200*time.Millisecond))
	s.logf("  all hosts lose their power")
	for _, p := range s.members {
		p.LosePower()
	}
}

func (s *scenario) silence(p *program) {
	s.episode.lost[p] = true
	p.outage.begin()
	p.Silence()
}

// partition separates a minority from the other members. The client reaches both sides.
func (s *scenario) partition(p *program) {
	minority := []*program{p}
	if len(s.members) == 5 {
		minority = append(minority, pick(s, s.members))
	}
	for _, one := range minority {
		s.cut(one, without(s.members, minority...)...)
	}
}

func (s *scenario) cutOneRoute(p *program) { s.cut(p, pick(s, without(s.members, p))) }

func (s *scenario) cut(p *program, others ...*program) {
	s.logf("  %v does not reach %v", p, others)
	p.outage.begin()
	for _, other := range others {
		s.episode.cuts[[2]*program{p, other}] = true
		p.Cut(other.Process)
	}
}

func (s *scenario) moveAway(p *program) {
	link := simtest.Link{Delay: s.between(time.Millisecond, 40*time.Millisecond)}
	s.logf("  by %v", link.Delay)
	p.SetLink(link)
}

func (s *scenario) stepClock(p *program) {
	step := s.between(time.Second, time.Hour) * pick(s, []time.Duration{-1, 1})
	if s.episode.hasWrongClock { // a majority of wrong clocks moves the time for good
		return
	}
	s.logf("  by %v", step)
	s.episode.hasWrongClock = true
	p.SetClockError(step)
}

// recur has a fault come and go until the repair.
func (s *scenario) recur(p *program, begin, end func()) {
	e := s.episode
	down, up := s.between(300*time.Millisecond, 3*time.Second), s.between(time.Second, 10*time.Second)
	s.logf("  for %v, with %v between", down, up)
	s.afflict(p, s.groups, recurring)
	e.callers.Go(func() {
		for ; e.lasting.Err() == nil; sleep(e.lasting, up) {
			begin()
			sleep(e.lasting, down)
			end()
		}
	})
}

// afflict records an illness of a program's members.
func (s *scenario) afflict(p *program, groups []*group, i illness) {
	p.outage.begin()
	for _, g := range groups {
		s.episode.illnesses[seat{p, g}] = i
	}
}

// someGroups returns one group, or all.
func (s *scenario) someGroups() []*group {
	return pick(s, [][]*group{s.groups, {pick(s, s.groups)}})
}

// duration returns the time for which an illness holds up each call or sync.
func (s *scenario) duration(i illness) time.Duration {
	if i == hungMachine || i == hungDisk {
		return simtest.Forever
	}
	d := s.between(200*time.Millisecond, 3*time.Second)
	s.logf("  by %v", d)
	s.episode.hasMildlySlowMachine = s.episode.hasMildlySlowMachine ||
		i == slowMachine && d < machineStallTime
	return d
}

func (s *scenario) slowApply(p *program, i illness) {
	e, groups, d := s.episode, s.someGroups(), s.duration(i)
	s.logf("  in %v", groups)
	s.afflict(p, groups, i)
	for _, g := range groups {
		p.ail(g, func() { sleep(e.lasting, d) })
	}
}

// slowRead has a caller hold the state of a member again and again.
func (s *scenario) slowRead(p *program, i illness) {
	e, groups, d := s.episode, s.someGroups(), s.duration(i)
	s.logf("  in %v", groups)
	s.afflict(p, groups, i)
	for _, g := range groups {
		e.callers.Go(func() {
			for ; e.lasting.Err() == nil; sleep(e.lasting, 10*time.Millisecond) {
				if r := p.replicaOf(g); r != nil {
					_ = r.Read(e.lasting, func(*list) { sleep(e.lasting, d) })
				}
			}
		})
	}
}

var errPoison = errors.New("the program has a bug")

// poison makes the next command of a group panic in some programs, and proposes one.
func (s *scenario) poison(programs ...*program) {
	g := pick(s, s.groups)
	s.logf("  in %v", g)
	for _, p := range programs {
		s.episode.victims[p] = true
		s.afflict(p, []*group{g}, panics)
		p.ail(g, func() { panic(errPoison) })
	}
	s.burden(g, 1, 0)
}

func (s *scenario) slowDisk(p *program, i illness) {
	s.afflict(p, s.groups, i)
	d := s.duration(i)
	p.Disk.SetSyncTime(d)
	if i == slowDisk {
		s.episode.slowestDisk = max(s.episode.slowestDisk, d)
	}
}

// slowDiskMildly makes a disk slow, but not so slow that its members would give way.
func (s *scenario) slowDiskMildly(p *program) {
	s.afflict(p, s.groups, slowDisk)
	d := s.between(50*time.Millisecond, 400*time.Millisecond)
	s.logf("  by %v", d)
	p.Disk.SetSyncTime(d)
	s.episode.slowestDisk = max(s.episode.slowestDisk, d)
}

// fillDisk leaves less room than the commands need that follow.
func (s *scenario) fillDisk(p *program) {
	s.afflict(p, s.groups, fullDisk)
	s.fill(p)
	s.burden(pick(s, s.groups), 24, 48<<10)
}

// fillAllDisks leaves all programs less room than the commands need that follow.
func (s *scenario) fillAllDisks(*program) {
	e := s.episode
	e.areDisksFull = true
	for _, p := range s.members {
		e.victims[p] = true
		s.afflictIfWell(p, fullDisk)
		s.fill(p)
	}
	s.burden(pick(s, s.groups), 24, 48<<10)
}

// fill fills a disk, on which the histories then give way.
func (s *scenario) fill(p *program) {
	s.endangerHistories(p)
	p.Disk.Fill(pick(s, []int64{0, 64 << 10, 512 << 10}))
}

func (s *scenario) endangerHistories(p *program) {
	for _, g := range s.groups {
		g.custody.endanger(p)
	}
}

func (s *scenario) afflictIfWell(p *program, i illness) {
	for _, g := range s.groups {
		if s.episode.illnesses[seat{p, g}] == 0 {
			s.afflict(p, []*group{g}, i)
		}
	}
}

// burden has the client propose commands, one after the other.
func (s *scenario) burden(g *group, count, paddingBytes int) {
	e, r := s.episode, s.client.replicaOf(g)
	e.callers.Go(func() {
		for ; count > 0 && e.lasting.Err() == nil; count-- {
			_ = r.propose(e.lasting, paddingBytes)
			sleep(e.lasting, 10*time.Millisecond)
		}
	})
}

// slowAllDisks leaves all members equally fit.
func (s *scenario) slowAllDisks(*program) {
	e := s.episode
	e.slowSync = s.between(20*time.Millisecond, 3*time.Second)
	s.logf("  %v for each sync", e.slowSync)
	for _, p := range s.members {
		if !e.has(s.groups[0], slowDisk, hungDisk) || !e.victims[p] {
			p.Disk.SetSyncTime(e.slowSync)
		}
		e.victims[p] = true
	}
}

// flood has one group import more than the links between the members can carry.
func (s *scenario) flood(p *program) {
	const importers, commandBytes, bytesPerSecond = 16, 64 << 10, 256 << 10
	e, g := s.episode, pick(s, s.groups)
	s.logf("  by %v", g)
	e.flooder = g
	for _, member := range s.members {
		e.victims[member] = true
		member.outage.begin()
		member.SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
	}
	for range importers {
		e.callers.Go(func() {
			for ; e.lasting.Err() == nil; sleep(e.lasting, 100*time.Millisecond) {
				if r := p.replicaOf(g); r != nil {
					ctx, cancel := context.WithTimeout(e.lasting, time.Minute)
					_ = r.propose(ctx, commandBytes)
					cancel()
				}
			}
		})
	}
}
