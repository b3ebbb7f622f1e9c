package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// playDamage is an episode in which one disk is damaged at the worst moment: a bare majority has
// acknowledged commands, and the damaged member is the only one of them in the next election. In
// half of the seeds, the program heals itself, and in the others the operator repairs it.
func (s *scenario) playDamage() {
	order := slices.Clone(s.members)
	s.random.Shuffle(len(order), func(i, k int) { order[i], order[k] = order[k], order[i] })
	majority := len(order)/2 + 1
	victim, witnesses, laggards := order[0], order[1:majority], order[majority:]
	s.logf("an episode with damage at %v; %v lag, and %v miss the election", victim, laggards,
		witnesses)
	s.startWorkload()
	if s.random.IntN(3) == 0 {
		s.cause(pick(s, []string{"clock", "distance", "mildly slow disk"}))
	}
	s.acknowledge(s.random.IntN(80)) // from 64 on, there may be a snapshot
	for _, p := range laggards {
		s.takeDown(p)
	}
	s.acknowledge(1 + s.random.IntN(20))
	s.startPipelines()
	time.Sleep(s.between(100*time.Microsecond, 2*time.Second)) // after a second, there is a watermark
	s.takeDown(victim)
	for _, p := range witnesses {
		faults[pick(s, []string{"kill", "power off", "silence"})](s, p)
	}

	s.damage(victim)
	// A program heals when a majority is back. Its vain attempts before that take long, so only a
	// few seeds have them.
	heals := s.seed%2 == 0
	victim.Options.Heal = s.seed%10 == 0
	inParallel(append(laggards, victim), func(p *program) { p.start(s.groups) })
	s.tempt()
	if !heals && s.isRefused(victim) {
		s.logf("  the operator repairs the directory of %v", victim)
		victim.stop()
		_, err := persist.Repair(victim.Options.Dir, func(*persist.RepairPlan) bool { return true })
		s.must(err)
		victim.start(s.groups)
		s.tempt()
	}
	victim.Options.Heal = heals
	s.repair()
	if heals {
		s.deleteFormerFiles(victim)
	}
	s.checkRecovery()
}

// deleteFormerFiles follows the advice of a program that has healed itself.
func (s *scenario) deleteFormerFiles(p *program) {
	s.require(func(context.Context) error {
		for _, g := range s.groups {
			if r := p.replicaOf(g); r == nil || !r.isReady() {
				return fmt.Errorf("liveness: %v at %v has not healed", g, p)
			}
		}
		return nil
	})
	for _, dir := range rescue.FormerFiles(p.Options.Dir) {
		s.logf("  %v has healed, and the operator deletes %s", p, filepath.Base(dir))
		// The end of the repair may add its mark to the directory at this very moment.
		s.require(func(context.Context) error { return os.RemoveAll(dir) })
	}
}

// acknowledge has the client propose commands to one group, one after the other.
func (s *scenario) acknowledge(count int) {
	r := s.client.replicaOf(pick(s, s.groups))
	s.logf("  %d commands of %v", count, r)
	for range count {
		s.require(func(ctx context.Context) error { return r.propose(ctx, 0) })
	}
}

// takeDown stops a program in order, or kills it.
func (s *scenario) takeDown(p *program) {
	isKilled := s.random.IntN(2) == 0
	s.logf("  %v stops; killed: %v", p, isKilled)
	if isKilled {
		p.Kill()
	}
	p.stop()
}

// tempt gives the running members the time for an election, and has them write and read. The calls
// may fail, and the history shows whether a result lacks a command.
func (s *scenario) tempt() {
	inParallel(s.groups, func(g *group) {
		inParallel(replicasOf(g, s.all), func(r *replica) {
			_ = r.serves(context.Background(), answerTime)
		})
	})
}

// isRefused reports whether a group of a program has not opened, or has failed, because of damage.
func (s *scenario) isRefused(p *program) bool {
	return slices.ContainsFunc(s.groups, func(g *group) bool {
		if r := p.replicaOf(g); r != nil {
			return errors.Is(r.Err(), persist.ErrDamaged)
		}
		return p.hasMetDamage.Load()
	})
}

// A place is a range of bytes in a file.
type place struct {
	file     string
	from, to int64
}

// harms each change the content of a file at a place. Without content, the file is missing.
var harms = map[string]func([]byte, place) []byte{
	"flipped": func(content []byte, at place) []byte {
		content[at.from] ^= 1 << (at.from % 8)
		return content
	},
	"zeroed": func(content []byte, at place) []byte {
		clear(content[at.from:at.to])
		return content
	},
	"foreign": func(content []byte, at place) []byte {
		const foreign = "bytes of another program"
		for i := at.from; i < at.to; i++ {
			content[i] = foreign[i%int64(len(foreign))]
		}
		return content
	},
	"cut":     func(content []byte, at place) []byte { return content[:at.from] },
	"missing": func([]byte, place) []byte { return nil },
}

// damage harms the files of a stopped program.
func (s *scenario) damage(p *program) {
	p.isDamaged.Store(true)
	s.endangerHistories(p)
	// Zeros and foreign bytes look most like an unused end, so they get a second chance.
	name := pick(s, append(slices.Sorted(maps.Keys(harms)), "zeroed", "foreign"))
	for _, at := range append(s.choosePlaces(p.Options.Dir), s.placesInHistory(p)...) {
		s.logf("  %s: %s, from %d to %d", name, filepath.Base(at.file), at.from, at.to)
		content, err := os.ReadFile(at.file)
		s.must(err)
		if content = harms[name](content, at); content == nil {
			s.must(os.Remove(at.file))
		} else {
			s.must(os.WriteFile(at.file, content, 0o600))
		}
	}
}

// choosePlaces returns the end of the log, alone or with the file that records it, or a part of any
// file, or all files.
func (s *scenario) choosePlaces(dir string) []place {
	const blockBytes = 4096
	found, err := persist.Inspect(dir)
	s.must(err)
	if !found.OK() {
		s.must(errors.New("the store is damaged before the damage"))
	}
	used := slices.DeleteFunc(found.Segments, func(g persist.SegmentInfo) bool { return g.Unused })
	newest := used[len(used)-1]
	// The product decides the sizes, so the seed must not depend on them.
	blocks, start, length := 1+s.random.Int64N(40), s.random.Float64(), s.random.Float64()
	from := max(0, newest.Used-blocks*blockBytes) + pick(s, []int64{0, 0, 30, 100})
	end := place{filepath.Join(dir, newest.File), from, newest.Used}

	all := s.wholeFiles(dir)
	part := all[s.random.Uint64()%uint64(len(all))]
	part.from = int64(start * float64(part.to))
	part.to = part.from + 1 + int64(length*float64(part.to-part.from-1))
	record := all[slices.IndexFunc(all, func(p place) bool { return filepath.Ext(p.file) == ".end" })]
	return pick(s, [][]place{{end}, {end}, {end}, {end, record}, {record}, {part}, {part}, all})
}

// placesInHistory returns a part of every second file of a program's histories.
func (s *scenario) placesInHistory(p *program) (parts []place) {
	names, err := filepath.Glob(filepath.Join(p.Options.Dir, "history", "*.hist"))
	s.must(err)
	for k, name := range names {
		info, err := os.Stat(name)
		s.must(err)
		if size := info.Size(); k%2 == 0 && size > 0 {
			from := rand.N(size)
			parts = append(parts, place{name, from, from + 1 + rand.N(size-from)})
		}
	}
	return parts
}

// wholeFiles returns the files of a store that have data.
func (s *scenario) wholeFiles(dir string) (all []place) {
	s.must(filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".end", ".wal", ".snap"}, filepath.Ext(name)) {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			all = append(all, place{name, 0, info.Size()})
		}
		return err
	}))
	return all
}

// must abandons the run after an error of the scenario's own work.
func (s *scenario) must(err error) {
	if err != nil {
		s.report("%v", err)
		s.t.FailNow()
	}
}
