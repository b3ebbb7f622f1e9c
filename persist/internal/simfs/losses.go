package simfs

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// CrashOutcomes are all possible results of a power loss at one moment. They are safe for
// concurrent use, and later changes of the file system do not affect them.
type CrashOutcomes struct {
	spaces []space
	newest int // the index of the space in which no operation is lost
	count  uint64
	exact  bool
	like   *FS // an image of the file system
}

// A space is one possible namespace after a power loss, with the possible states of its files.
// count is the number of their combinations.
type space struct {
	names namespace
	files []*filePlan // sorted by id
	count uint64
}

// A filePlan describes the possible states of a file: for each length, all combinations of the
// outcomes of its sectors.
type filePlan struct {
	file    *file
	name    string
	lengths []lengthPlan // the durable length first; lengths[newest] is the current length
	newest  int
	count   uint64
}

// A lengthPlan describes the possible states of a file with one length.
type lengthPlan struct {
	base    *file        // the file with the first outcome of each sector
	sectors []sectorPlan // the sectors with more than one outcome
	count   uint64
}

// A sectorPlan lists the distinct outcomes of a sector, the old content first.
type sectorPlan struct {
	index    int64
	outcomes []candidate
}

// CrashOutcomes returns all possible results of a power loss now.
func (f *FS) CrashOutcomes() *CrashOutcomes {
	f.mu.Lock()
	defer f.mu.Unlock()
	namespaces, complete := f.namespaces()
	l := f.losses(namespaces)
	l.exact = complete
	return l
}

func (f *FS) losses(namespaces []namespace) *CrashOutcomes {
	l := &CrashOutcomes{like: f.image(), spaces: make([]space, len(namespaces))}
	plans := make(map[uint64]*filePlan, len(f.files))
	for i, names := range namespaces {
		s := space{names: names, count: 1}
		for _, e := range names {
			plan := plans[e.id]
			if plan == nil {
				plan = f.file(e.id).plan(e.name, f.allowed)
				plans[e.id] = plan
			}
			s.files = append(s.files, plan)
			s.count = times(s.count, plan.count)
		}
		slices.SortFunc(s.files, func(a, b *filePlan) int {
			return cmp.Compare(a.file.id, b.file.id)
		})
		l.spaces[i] = s
		l.count = plus(l.count, s.count)
		if slices.Equal(names, f.names) {
			l.newest = i
		}
	}
	return l
}

// plan returns the possible states of a file.
func (f *file) plan(name string, allowed Outcome) *filePlan {
	p := &filePlan{file: f, name: name, count: 1}
	if f.lengths == nil && f.unsynced == nil {
		p.lengths = []lengthPlan{{base: f, count: 1}}
		return p
	}
	lengths := f.lengths
	if lengths == nil {
		lengths = []int64{f.size}
	}
	p.count = 0
	for i, length := range lengths {
		if slices.Contains(lengths[:i], length) {
			continue
		}
		if length == f.size {
			p.newest = len(p.lengths)
		}
		lp := f.planLength(length, allowed)
		p.lengths = append(p.lengths, lp)
		p.count = plus(p.count, lp.count)
	}
	return p
}

func (f *file) planLength(length int64, allowed Outcome) lengthPlan {
	base := &file{owner: newOwner(), id: f.id, size: length}
	base.chunks = slices.Clone(f.chunks[:min(int64(len(f.chunks)), chunksOf(length))])
	lp := lengthPlan{base: base, count: 1}
	for i := range f.unsynced {
		u := &f.unsynced[i]
		if u.index*SectorBytes >= length {
			if u.index < chunksOf(length)*chunkSectors {
				base.setSector(u.index, nil)
			}
			continue
		}
		outcomes := f.outcomes(u, length, allowed)
		base.setSector(u.index, outcomes[0].data)
		if len(outcomes) > 1 {
			lp.sectors = append(lp.sectors, sectorPlan{u.index, outcomes})
			lp.count = times(lp.count, uint64(len(outcomes)))
		}
	}
	return lp
}

// Count returns the number of states, or math.MaxUint64 if there are more. Each distinct state
// counts once, unless two files with equal content can end up with the same name.
func (l *CrashOutcomes) Count() uint64 { return l.count }

// Exact reports whether Count includes all states. It is false if so many operations on directories
// can be lost that some combinations were left out.
func (l *CrashOutcomes) Exact() bool { return l.exact }

// State returns the image of state number i, from 0 to Count-1. State 0 has lost everything that
// can be lost. The image is independent of all others.
func (l *CrashOutcomes) State(i uint64) *FS {
	if i >= l.count {
		panic(fmt.Sprintf("simfs: State: there is no state %d of %d", i, l.count))
	}
	return l.image(l.digits(i))
}

// digits converts a state's number into the index of its space and its digits, which are the
// arguments of image.
func (l *CrashOutcomes) digits(i uint64) (n int, digits []uint16) {
	for i >= l.spaces[n].count {
		i -= l.spaces[n].count
		n++
	}
	for _, p := range l.spaces[n].files {
		if p.count > 1 {
			digits = p.digits(i%p.count, digits)
			i /= p.count
		}
	}
	return n, digits
}

// digits appends the digits that select the file's state number i.
func (p *filePlan) digits(i uint64, digits []uint16) []uint16 {
	length := 0
	for i >= p.lengths[length].count {
		i -= p.lengths[length].count
		length++
	}
	digits = append(digits, uint16(length))
	for _, s := range p.lengths[length].sectors {
		n := uint64(len(s.outcomes))
		digits = append(digits, uint16(i%n))
		i /= n
	}
	return digits
}

// image creates one state of the space n. digits selects it like a mixed-radix number: for each
// file with several possible states, it contains the index of the file's length, followed by the
// index of each sector's outcome.
func (l *CrashOutcomes) image(n int, digits []uint16) *FS {
	s := &l.spaces[n]
	like := l.like
	image := &FS{
		owner: newOwner(), boot: like.boot + 1, allowed: like.allowed, limit: like.limit,
		dirs: like.dirs, names: s.names, durable: s.names, files: make([]*file, len(s.files)),
		nextID: like.nextID,
		origin: func() string { return l.describe(n, digits) },
	}
	left := digits
	for i, p := range s.files {
		if p.count == 1 {
			image.files[i] = p.lengths[0].base
			continue
		}
		lp := &p.lengths[left[0]]
		image.files[i] = lp.file(left[1:1+len(lp.sectors)], image.owner)
		left = left[1+len(lp.sectors):]
	}
	return image
}

// file returns the file whose sectors have the outcomes that digits selects.
func (lp *lengthPlan) file(digits []uint16, owner uint64) *file {
	f := lp.base
	for i, digit := range digits {
		if digit == 0 {
			continue
		}
		if f == lp.base {
			f = f.own(owner)
		}
		f.setSector(lp.sectors[i].index, lp.sectors[i].outcomes[digit].data)
	}
	return f
}

// describe describes the outcome of everything that was not durable.
func (l *CrashOutcomes) describe(n int, digits []uint16) string {
	var text strings.Builder
	fmt.Fprintf(&text, "power loss that leaves")
	for _, e := range l.spaces[n].names {
		fmt.Fprintf(&text, " %s", e.name)
	}
	for _, p := range l.spaces[n].files {
		if p.count == 1 {
			continue
		}
		lp := &p.lengths[digits[0]]
		fmt.Fprintf(&text, "; %s: length %d", p.name, lp.base.size)
		for i, s := range lp.sectors {
			fmt.Fprintf(&text, ", sector %d %s", s.index, s.outcomes[digits[1+i]].outcome)
		}
		digits = digits[1+len(lp.sectors):]
	}
	if before := l.like.Origin(); before != "" {
		text.WriteString("; before that: " + before)
	}
	return text.String()
}

// plus and times add and multiply, and saturate at math.MaxUint64.
func plus(a, b uint64) uint64 {
	if a > math.MaxUint64-b {
		return math.MaxUint64
	}
	return a + b
}

func times(a, b uint64) uint64 {
	if b != 0 && a > math.MaxUint64/b {
		return math.MaxUint64
	}
	return a * b
}
