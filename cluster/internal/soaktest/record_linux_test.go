package soaktest

import (
	"errors"
	"flag"
	"io/fs"
	"path/filepath"
	"slices"
	"testing"

	"example.com/raftactor/cluster/internal/soaktest/growth"
	"example.com/raftactor/cluster/internal/soaktest/service"
)

// A record has the series of a run.
type record []*series

// A series has the samples of one resource of one process, one for each round.
type series struct {
	owner    string
	resource *resource
	samples  []int64
}

func (s *series) String() string { return "the " + s.resource.name + " of " + s.owner }

// find returns nil if the record has no such series.
func (r record) find(owner string, what *resource) *series {
	for _, s := range r {
		if s.owner == owner && s.resource == what {
			return s
		}
	}
	return nil
}

func (r *record) add(owner string, what *resource, sample int64) {
	s := r.find(owner, what)
	if s == nil {
		s = &series{owner: owner, resource: what}
		*r = append(*r, s)
	}
	s.samples = append(s.samples, sample)
}

// measure adds a sample of the processes that never restart, and of all directories.
func (r *record) measure(s *soak) {
	r.measureProcess(s, s.members[0], memberHeap)
	r.measureProcess(s, s.client, clientHeap)
	for _, h := range s.site.Members() {
		usage, err := measureDir(h.Dir)
		check(s.t, err)
		r.add(h.Name, files, usage.files)
		r.add(h.Name, fileBytes, usage.fileBytes)
		r.add(h.Name, logBytes, usage.logBytes)
	}
}

func (r *record) measureProcess(s *soak, p *process, heap *resource) {
	usage := call[service.Usage](s.t, p, "GET", "/usage")
	s.t.Logf("round %d, %s: %+v", s.rounds, p.name, usage)
	r.add(p.name, heap, usage.HeapBytes)
	r.add(p.name, goroutines, usage.Goroutines)
	r.add(p.name, descriptors, usage.Descriptors)
	if flag.Lookup("test.artifacts").Value.String() == "true" {
		p.saveProfiles(s.t, s.rounds)
	}
}

// dirUsage describes a member's directory. files includes the subdirectories. The segments of the
// log and their spares count only in logBytes. The histories do not count: they grow up to their
// budget, which takes longer than a run, and package feedtest checks that bound.
type dirUsage struct{ files, fileBytes, logBytes int64 }

func measureDir(dir string) (usage dirUsage, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		switch kind := filepath.Ext(path); {
		case errors.Is(err, fs.ErrNotExist): // the store has just removed it
		case err != nil:
			return err
		case kind == ".hist":
		case kind == ".wal" || kind == ".spare":
			usage.logBytes += info.Size()
		case entry.IsDir():
			usage.files++
		default:
			usage.files++
			usage.fileBytes += info.Size()
		}
		return nil
	})
	return usage, err
}

// leaks logs all trends, and returns the series that keep growing.
func (r record) leaks(t *testing.T) (found record) {
	for _, s := range r {
		trend, err := growth.TrendOf(s.samples)
		check(t, err)
		t.Logf("%v: %d", s, trend)
		if s.resource.history != nil {
			trend, err = growth.TrendOf(s.withoutHistory())
			check(t, err)
			t.Logf("\twithout the growth that the manual names: %d", trend)
		}
		if trend.KeepsGrowing(s.resource.tolerance) {
			found = append(found, s)
		}
	}
	return found
}

func (s *series) withoutHistory() []int64 {
	rest := slices.Clone(s.samples)
	for k := range rest {
		rest[k] -= s.resource.history(int64(k + 1))
	}
	return rest
}
