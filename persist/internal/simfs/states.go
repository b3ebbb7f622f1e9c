package simfs

import (
	"iter"
	"math"
	"math/rand/v2"
)

// CrashStates returns possible results of a power loss now: see [CrashOutcomes.States].
func (f *FS) CrashStates(limit int, rng *rand.Rand) iter.Seq[*FS] {
	return f.CrashOutcomes().States(limit, rng)
}

// States yields all states, if there are at most limit. Otherwise it yields limit distinct states:
// the one that loses everything, the one that loses nothing, and others drawn from rng.
func (l *CrashOutcomes) States(limit int, rng *rand.Rand) iter.Seq[*FS] {
	if limit <= 0 {
		return func(func(*FS) bool) {}
	}
	if l.count <= uint64(limit) {
		return l.all
	}
	return func(yield func(*FS) bool) { l.sampleStates(limit, rng, yield) }
}

func (l *CrashOutcomes) all(yield func(*FS) bool) {
	for i := range l.count {
		if !yield(l.State(i)) {
			return
		}
	}
}

// sampleStates yields limit distinct states. Count must be larger than limit.
func (l *CrashOutcomes) sampleStates(limit int, rng *rand.Rand, yield func(*FS) bool) {
	const patience = 32 // stop drawing after this many duplicates in a row
	seen := make(map[uint64]bool, limit)
	draw := func(i int) (int, []uint16) {
		switch i {
		case 0:
			return 0, l.extreme(0, false)
		case 1:
			return l.newest, l.extreme(l.newest, true)
		}
		return l.sample(rng)
	}
	misses := 0
	for i := 0; len(seen) < limit && misses < patience; i++ {
		n, digits := draw(i)
		if key := hash(n, digits); !seen[key] {
			seen[key] = true
			misses = 0
			if !yield(l.image(n, digits)) {
				return
			}
		} else {
			misses++
		}
	}
	l.enumerate(limit, seen, rng, yield)
}

// enumerate visits all states in a scattered order, and yields those not in seen, until there are
// limit. It is the fallback when random draws keep finding duplicates, which shows that there are
// few enough states to visit.
func (l *CrashOutcomes) enumerate(limit int, seen map[uint64]bool, rng *rand.Rand,
	yield func(*FS) bool,
) {
	if len(seen) >= limit || l.count == math.MaxUint64 {
		return
	}
	stride := rng.Uint64N(l.count) | 1
	for gcd(stride, l.count) != 1 {
		stride += 2
	}
	stride %= l.count
	at := rng.Uint64N(l.count)
	for range l.count {
		n, digits := l.digits(at)
		if key := hash(n, digits); !seen[key] {
			seen[key] = true
			if !yield(l.image(n, digits)) || len(seen) >= limit {
				return
			}
		}
		if at += stride; at >= l.count || at < stride {
			at -= l.count
		}
	}
}

func gcd(a, b uint64) uint64 {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// Sample returns a random state. The choice is not uniform: it favors crashes that keep most
// writes, few writes, or only the first writes.
func (l *CrashOutcomes) Sample(rng *rand.Rand) *FS {
	n, digits := l.sample(rng)
	return l.image(n, digits)
}

// extreme returns the digits of the state of space n in which the files lose nothing if newest is
// true, and otherwise everything.
func (l *CrashOutcomes) extreme(n int, newest bool) (digits []uint16) {
	for _, p := range l.spaces[n].files {
		if p.count == 1 {
			continue
		}
		length := 0
		if newest {
			length = p.newest
		}
		digits = append(digits, uint16(length))
		for _, s := range p.lengths[length].sectors {
			digits = append(digits, s.likeliest(newest))
		}
	}
	return digits
}

// likeliest returns the index of the sector's newest outcome if newest is true, and otherwise of
// its old content.
func (s *sectorPlan) likeliest(newest bool) uint16 {
	if newest {
		for i, c := range s.outcomes {
			if c.outcome&Newest != 0 {
				return uint16(i)
			}
		}
	}
	return 0
}

func (l *CrashOutcomes) sample(rng *rand.Rand) (n int, digits []uint16) {
	switch rng.IntN(4) {
	case 0:
		n = 0
	case 1:
		n = l.newest
	default:
		n = rng.IntN(len(l.spaces))
	}
	for _, p := range l.spaces[n].files {
		if p.count > 1 {
			digits = p.sample(rng, digits)
		}
	}
	return n, digits
}

// sample appends the digits of a random state of the file. It uses one of four styles: each sector
// gets a random outcome; all sectors are old; all are newest; or the first sectors are newest and
// the rest old. In the last three styles, about one sector gets a random outcome instead.
func (p *filePlan) sample(rng *rand.Rand, digits []uint16) []uint16 {
	length := p.newest
	if rng.IntN(2) == 0 {
		length = rng.IntN(len(p.lengths))
	}
	digits = append(digits, uint16(length))
	sectors := p.lengths[length].sectors
	style, newest := rng.IntN(4), 0
	switch style {
	case 2:
		newest = len(sectors)
	case 3:
		newest = rng.IntN(len(sectors) + 1)
	}
	for i := range sectors {
		s := &sectors[i]
		digit := s.likeliest(i < newest)
		if style == 0 || rng.IntN(len(sectors)+1) == 0 {
			digit = uint16(rng.IntN(len(s.outcomes)))
		}
		digits = append(digits, digit)
	}
	return digits
}

// hash is FNV-1a.
func hash(n int, digits []uint16) uint64 {
	const prime = 1099511628211
	h := (uint64(14695981039346656037) ^ uint64(n)) * prime
	for _, d := range digits {
		h = (h ^ uint64(d)) * prime
	}
	return h
}
