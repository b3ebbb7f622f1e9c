package capacitytest

import (
	"fmt"
	"io/fs"
	"net"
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

// A host runs one member, and keeps its addresses and its directory across restarts.
type host struct {
	settings
	// process is nil while the host is down.
	process *proctest.Process
}

// A fleet has three founders, and a fourth host that joins.
type fleet struct {
	*testing.T
	hosts    []*host
	founders string

	mu sync.Mutex
	// peakBytes is the highest resident memory of a process since the last report. Guarded by mu.
	peakBytes int64
}

func newFleet(t *testing.T, data settings) *fleet {
	f := &fleet{T: t}
	var founders []string
	for k := range 4 {
		h := &host{settings: data}
		h.Dir, h.Address, h.Remoting = f.dir(k), f.address(k), f.address(k)
		if f.hosts = append(f.hosts, h); k < 3 {
			h.ID = uint64(k + 1)
			founders = append(founders, fmt.Sprint(h.ID, "=", h.Address))
		}
	}
	f.founders = strings.Join(founders, ",")
	for _, h := range f.hosts {
		h.Founders = f.founders
	}
	f.hosts[3].Join = f.hosts[0].Address
	return f
}

// dir returns a new directory. Under bench's cloudrun, it is on the host's own volume.
func (f *fleet) dir(host int) string {
	volumes := os.Getenv("VOLUMES")
	if volumes == "" {
		return filepath.Join(f.TempDir(), "data")
	}
	dir := filepath.Join(volumes, fmt.Sprint(host+1), "data")
	f.Cleanup(func() { f.check(os.RemoveAll(dir)) })
	return dir
}

// address returns a free port. No outgoing connection takes it, because those use 127.0.0.1.
func (f *fleet) address(host int) string {
	listener, err := net.Listen("tcp", fmt.Sprintf("127.0.121.%d:0", host+1))
	f.check(err)
	defer listener.Close()
	return listener.Addr().String()
}

func (f *fleet) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fleet) start(hosts ...*host) {
	for _, h := range hosts {
		cmd := proctest.Child(f.T, h.settings)
		cmd.Env = append(cmd.Env, fmt.Sprint("GOMEMLIMIT=", heapLimitBytes))
		process := proctest.Start(f.T, h.Address, cmd)
		h.process = process
		go f.watchMemory(process, cmd.Process.Pid)
		go evictFiles(process, h.Dir)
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
func (f *fleet) watchMemory(p *proctest.Process, pid int) {
	for ; !p.HasEnded(); time.Sleep(100 * time.Millisecond) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		_, peak, _ := strings.Cut(string(status), "VmHWM:")
		var kiB int64
		_, _ = fmt.Sscan(peak, &kiB) // the process may have ended
		f.mu.Lock()
		f.peakBytes = max(f.peakBytes, kiB<<10)
		f.mu.Unlock()
	}
}

// takePeak returns the highest resident memory that a process has had, of those that have run since
// the last call.
func (f *fleet) takePeak() (bytes int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	bytes, f.peakBytes = f.peakBytes, 0
	return bytes
}

// diskBytes returns the size of the largest directory.
func (f *fleet) diskBytes() (largest int64) {
	for _, h := range f.hosts {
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

func (f *fleet) kill(h *host) {
	h.process.Kill()
	h.process = nil
}

func (f *fleet) stop(h *host) {
	h.process.Terminate()
	select {
	case <-h.process.Ended():
	case <-time.After(patience):
		f.Fatalf("%s has not stopped", h.Address)
	}
	h.process = nil
}

// running returns the addresses of the members that run.
func (f *fleet) running() (addresses []string) {
	for _, h := range f.hosts {
		if h.process != nil {
			addresses = append(addresses, h.Address)
		}
	}
	return addresses
}

func (f *fleet) raftctl(args ...string) {
	f.Helper()
	var out strings.Builder
	if raftctl.Run(raftctl.NewSystem, args, &out, &out) != 0 {
		f.Fatalf("raftctl %s:\n%s", strings.Join(args, " "), &out)
	}
}

// ask runs a command of raftctl at the running members.
func (f *fleet) ask(args ...string) {
	f.Helper()
	at := strings.Join(f.running(), ",")
	f.raftctl(append(args, "--insecure", "--at", at, "--timeout", patience.String())...)
}
