package simfs

import (
	"fmt"
	"slices"
)

// Kill returns an image of the file system after the process was killed: the content and the boot
// id are unchanged. The image has no handles, locks, hooks or faults, and counts its operations
// from 1.
func (f *FS) Kill() *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.image()
}

// KillDuring returns the file system after a kill in the middle of a write, when n bytes have
// reached the page cache. Call it in the hook of [FS.OnOperation], before the write. To simulate a
// power loss in the middle of the write, call [FS.PowerLoss] on the result.
func (f *FS) KillDuring(write Op, n int) *FS {
	if write.Kind != Write || write.Done {
		panic("simfs: KillDuring: not a write that is about to happen: " + write.String())
	}
	image := f.Kill()
	image.writable(write.file).writeAt(write.Data[:n], write.Offset)
	image.origin = func() string { return fmt.Sprintf("killed after %d bytes of %s", n, write) }
	return image
}

// Cuts returns the lengths at which [FS.KillDuring] should interrupt a write: at each sector
// boundary, one byte before and after the first and the last boundary, and near the start and the
// end of the write. The complete write is not included.
func Cuts(offset, length int64) []int {
	var cuts []int
	for end := SectorBytes - offset%SectorBytes; end < length; end += SectorBytes {
		cuts = append(cuts, int(end))
	}
	var around []int
	if len(cuts) > 0 {
		around = append(around, cuts[0]-1, cuts[0]+1, cuts[len(cuts)-1]-1, cuts[len(cuts)-1]+1)
	}
	for _, n := range append(around, 1, 7, int(length-1)) {
		if 0 < n && int64(n) < length {
			cuts = append(cuts, n)
		}
	}
	slices.Sort(cuts)
	return slices.Compact(cuts)
}

// image returns a copy that shares all content with f. Both get a new owner number, so each copies
// shared data before it changes that data.
func (f *FS) image() *FS {
	f.owner = newOwner()
	return &FS{
		owner: newOwner(), boot: f.boot, allowed: f.allowed, limit: f.limit, origin: f.origin,
		dirs: f.dirs, names: f.names, durable: f.durable, dirOps: f.dirOps,
		files: slices.Clone(f.files), nextID: f.nextID,
	}
}

// A CrashPoint chooses the result of a power loss. The zero value loses everything that is not
// durable.
type CrashPoint struct {
	// DirOp reports whether an operation on a directory survives. It is called only if the earlier
	// operations on the same names survive.
	DirOp func(op DirOp) bool
	// Length chooses the length of a file from lengths, which lists the durable length, and then the
	// later ones in order.
	Length func(name string, lengths []int64) int64
	// Sector chooses the content of an unsynced sector, and returns its index in outcomes. Outcomes
	// with equal content are merged into one element.
	Sector func(name string, index int64, outcomes []Outcome) int
}

// Everything returns a crash point that keeps all operations on directories, and the newest
// lengths. Each unsynced sector gets the given outcome, or its old content if that outcome is
// impossible for it. Everything(Newest) loses nothing.
func Everything(outcome Outcome) CrashPoint {
	return CrashPoint{
		DirOp:  func(DirOp) bool { return true },
		Length: func(_ string, lengths []int64) int64 { return lengths[len(lengths)-1] },
		Sector: func(_ string, _ int64, outcomes []Outcome) int {
			return max(slices.IndexFunc(outcomes, func(o Outcome) bool { return o&outcome != 0 }),
				0)
		},
	}
}

// PowerLoss returns the file system after a power loss, with a different boot id. Everything in it
// is durable.
func (f *FS) PowerLoss(choice CrashPoint) *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	names := f.durable
	done := make([]bool, len(f.dirOps))
	for i := range f.dirOps {
		op := &f.dirOps[i]
		done[i] = choice.DirOp != nil
		for j := 0; done[i] && j < i; j++ {
			done[i] = done[j] || !op.follows(&f.dirOps[j])
		}
		if done[i] = done[i] && choice.DirOp(*op); done[i] {
			names = op.apply(names)
		}
	}
	l := f.losses([]namespace{names})
	var digits []uint16
	for _, plan := range l.spaces[0].files {
		digits = plan.choose(choice, digits)
	}
	return l.image(0, digits)
}

// choose appends the digits (see [CrashOutcomes.image]) of the state that a crash point chooses for
// the file.
func (p *filePlan) choose(choice CrashPoint, digits []uint16) []uint16 {
	if p.count == 1 {
		return digits
	}
	n := 0
	if choice.Length != nil && p.file.lengths != nil {
		length := choice.Length(p.name, slices.Clone(p.file.lengths))
		n = slices.IndexFunc(p.lengths, func(l lengthPlan) bool { return l.base.size == length })
		if n < 0 {
			panic(fmt.Sprintf("simfs: PowerLoss: %s never had length %d", p.name, length))
		}
	}
	digits = append(digits, uint16(n))
	for _, s := range p.lengths[n].sectors {
		digit := 0
		if choice.Sector != nil {
			outcomes := make([]Outcome, len(s.outcomes))
			for i, c := range s.outcomes {
				outcomes[i] = c.outcome
			}
			digit = choice.Sector(p.name, s.index, outcomes)
		}
		digits = append(digits, uint16(digit))
	}
	return digits
}

// Origin describes how an image was made, for the message of a failing test. It is empty for a file
// system made by [New].
func (f *FS) Origin() string {
	if f.origin == nil {
		return ""
	}
	return f.origin()
}
