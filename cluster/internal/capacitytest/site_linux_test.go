package capacitytest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/raftctl"
)

// patience limits each wait. It allows for a slow volume.
const patience = 20 * time.Minute

// A site has the hosts of the members, and watches their memory.
type site struct {
	*testing.T
	*proctest.Fleet
	data data

	mu sync.Mutex
	// peakBytes is the highest resident memory of a process since the last report. Guarded by mu.
	peakBytes int64
}

func newSite(t *testing.T, d data) *site {
	s := &site{T: t, data: d}
	s.Fleet = proctest.NewFleet(t, 3, s.useVolume)
	return s
}

// useVolume moves a member's directory to the host's own volume, under bench's cloudrun.
func (s *site) useVolume(h *proctest.Host) {
	if volumes := os.Getenv("VOLUMES"); volumes != "" {
		h.Dir = filepath.Join(volumes, fmt.Sprint(h.Index+1), "data")
		s.Cleanup(h.Erase)
	}
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) start(hosts ...*proctest.Host) {
	limit := fmt.Sprint("GOMEMLIMIT=", heapLimitBytes)
	for _, h := range hosts {
		h.Start(proctest.Child(s, settings{h.Wiring, s.data}, limit))
		go s.watchMemory(h.Process)
		go evictFiles(h.Process, h.Dir)
	}
}

// evictFiles drops a process's files from the page cache every second. In a container, the cache
// counts towards the memory limit, so it holds only a small part of the data.
func evictFiles(p *proctest.Process, dir string) {
	for ; !p.HasEnded(); time.Sleep(time.Second) {
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			if file, err := os.Open(path); err == nil { // the file may have vanished
				_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
				file.Close()
			}
			return nil
		})
	}
}

// watchMemory reads the kernel's record of the peak, so it misses only the last moment.
func (s *site) watchMemory(p *proctest.Process) {
	for ; !p.HasEnded(); time.Sleep(100 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.PID))
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		var kiB int64
		_, _ = fmt.Sscan(peak, &kiB) // the process may have ended
		s.mu.Lock()
		s.peakBytes = max(s.peakBytes, kiB<<10)
		s.mu.Unlock()
	}
}

// takePeak returns the highest resident memory that a process has had, of those that have run since
// the last call.
func (s *site) takePeak() (bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	bytes, s.peakBytes = s.peakBytes, 0
	return bytes
}

// diskBytes returns the size of the largest directory.
func (s *site) diskBytes() (largest int64) {
	for _, h := range s.Hosts {
		var bytes int64
		_ = filepath.Walk(h.Dir, func(_ string, info fs.FileInfo, err error) error {
			if err == nil { // a file may vanish meanwhile
				bytes += info.Size()
			}
			return nil
		})
		largest = max(largest, bytes)
	}
	return largest
}

func (s *site) raftctl(args ...string) {
	s.Helper()
	var out strings.Builder
	if raftctl.Run(raftctl.NewSystem, args, &out, &out) != 0 {
		s.Fatalf("raftctl %s:\n%s", strings.Join(args, " "), &out)
	}
}

// ask runs a command of raftctl at the running members.
func (s *site) ask(args ...string) {
	s.Helper()
	at := proctest.Addresses(s.Running())
	s.raftctl(append(args, "--insecure", "--at", at, "--timeout", patience.String())...)
}
