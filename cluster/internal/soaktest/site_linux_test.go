package soaktest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"example.com/raftactor/cluster/internal/soaktest/service"
	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

const (
	memberCount = 3
	// shownBytes limits each log that a failed test shows.
	shownBytes = 4000
)

// container has the variables for a container with one core and 512 MiB.
var container = []string{"GOMAXPROCS=1", "GOMEMLIMIT=410MiB"}

// smallLimits make the bounded tables and logs reach their bounds during the warm-up. With the
// defaults, this load would fill them for hours, and a leak could hide behind their growth.
var smallLimits = []string{
	"RAFTACTOR_SESSIONS_MAX=32", "RAFTACTOR_SNAPSHOT_ENTRIES=64", "RAFTACTOR_RETAIN_ENTRIES=32",
}

func TestMain(m *testing.M) {
	if s, isChild := proctest.Settings[service.Settings](); isChild {
		hosttest.UseNameServer(s.NameServer, 0)
		service.Run(s)
		return
	}
	m.Run()
}

// A site has the hosts of three members and of their clients.
type site struct {
	*proctest.Fleet
	t       *testing.T
	network *hosttest.Network
	// settings are those that all processes share.
	settings service.Settings
	// logs has a file for each host, to which all its processes append.
	logs map[*proctest.Host]*os.File
}

func newSite(t *testing.T, settings service.Settings) *site {
	network := hosttest.NewNetwork(t, memberCount+1, 0)
	fleet := proctest.NewFleet(t, memberCount, func(h *proctest.Host) {
		if h.Dir != "" {
			network.Attach(h)
			return
		}
		// Each process of a client has a new address, so that the members meet ever more addresses.
		h.Remoting, h.NameServer = "127.0.0.1:0", network.Hosts[memberCount].NameServer()
	}, proctest.WithTLS)
	settings.Members = proctest.Addresses(fleet.Hosts)
	return &site{fleet, t, network, settings, map[*proctest.Host]*os.File{}}
}

// start does not wait for the process, because a founder needs the others for its first start.
func (s *site) start(h *proctest.Host) *process {
	settings := s.settings
	settings.Wiring, settings.HTTP = h.Wiring, proxytest.FreeAddress(s.t)
	settings.SharedWorkers = settings.SharedWorkers != (h.ID == 2) // so each run has both kinds
	cmd := proctest.Child(s.t, settings, container...)
	cmd.Env = append(cmd.Env, "RAFTACTOR_FOUNDERS="+h.Founders, "RAFTACTOR_TLS="+h.TLS)
	if h.Dir != "" {
		cmd.Env = append(append(cmd.Env, smallLimits...),
			fmt.Sprint("RAFTACTOR_ID=", h.ID), "RAFTACTOR_DIR="+h.Dir, "RAFTACTOR_LISTEN="+h.Listen)
		s.network.Hosts[h.Index].Up()
	}
	cmd.Stderr = s.log(h)
	h.Start(cmd)
	return &process{Process: h.Process, name: h.Name, address: settings.HTTP}
}

// log returns the file for the standard error of a host. A failed test shows its end.
func (s *site) log(h *proctest.Host) *os.File {
	if s.logs[h] != nil {
		return s.logs[h]
	}
	file, err := os.Create(filepath.Join(s.t.ArtifactDir(), h.Name+".log"))
	check(s.t, err)
	s.logs[h] = file
	s.t.Cleanup(func() {
		file.Close()
		if log, err := os.ReadFile(file.Name()); s.t.Failed() && err == nil {
			s.t.Logf("the log of %s ends with:\n%s", h, log[max(0, len(log)-shownBytes):])
		}
	})
	return file
}
