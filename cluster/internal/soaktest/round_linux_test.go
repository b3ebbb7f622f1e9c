package soaktest

import (
	"fmt"
	"testing"

	"example.com/raftactor/cluster/internal/soaktest/service"
	"example.com/raftactor/internal/harness/proctest"
)

// A soak has a site under load. The first member and the client run from its start to its end,
// because a restart would hide their leaks.
type soak struct {
	t       *testing.T
	site    *site
	witness witness
	members [memberCount]*process
	client  *process
	// jobs has a client's host for each ending.
	jobs map[ending]*proctest.Host
	// stopLoad has a function for the name of each member and of the client.
	stopLoad map[string]func()
	rounds   int
}

func startSoak(t *testing.T, settings service.Settings) *soak {
	s := &soak{
		t: t, site: newSite(t, settings), stopLoad: map[string]func(){},
		witness: witness{tallies: map[string]tally{}},
	}
	for k, h := range s.site.Members() {
		s.members[k] = s.site.start(h)
	}
	for _, p := range s.members {
		s.serve(p)
	}
	s.client = s.serve(s.site.start(s.site.AddClient()))
	s.jobs = map[ending]*proctest.Host{graceful: s.site.AddClient(), killed: s.site.AddClient()}
	return s
}

// serve puts a process under load when it is ready.
func (s *soak) serve(p *process) *process {
	p.awaitReady(s.t)
	s.stopLoad[p.name] = s.witness.load(s.t, p)
	return p
}

// runRound performs each of the rare events once, and ends every group and job that it starts. Four
// rounds restart the second and the third member in both ways.
func (s *soak) runRound() {
	n := s.rounds
	s.rounds++
	tenant := fmt.Sprint("/tenants/", service.TenantPrefix, n)
	for _, p := range s.members {
		call[struct{}](s.t, p, "PUT", tenant)
	}
	s.useTenant(tenant, 0)
	s.runJob(graceful)
	s.runJob(killed)
	s.restart(1+n/2%2, [...]ending{graceful, killed}[n%2])
	s.useTenant(tenant, memberCount)
	call[struct{}](s.t, s.members[n%memberCount], "DELETE", tenant)

	for _, h := range s.site.Hosts {
		h.Certify()
	}
	call[struct{}](s.t, s.members[0], "POST", "/backup")
	_, err := s.members[0].fetch("GET", "/raft/groups") // as an operator's status page does
	check(s.t, err)
}

// useTenant has each member increment the counter of a tenant, which must be at count before.
func (s *soak) useTenant(tenant string, count int64) {
	for _, p := range s.members {
		count++
		if got := call[int64](s.t, p, "POST", tenant); got != count {
			s.t.Errorf("%s at %s: got the count %d, want %d", tenant, p.name, got, count)
		}
	}
}

// runJob runs a client process that uses each path once.
func (s *soak) runJob(how ending) {
	p := s.site.start(s.jobs[how])
	p.awaitReady(s.t)
	for _, path := range service.Paths {
		s.witness.increment(p, path)
	}
	p.end(how)
}

func (s *soak) restart(k int, how ending) {
	old := s.members[k]
	if how == graceful {
		s.stopLoad[old.name]() // as a load balancer does
	}
	old.end(how)
	s.stopLoad[old.name]()
	s.site.network.Hosts[k].Down()
	s.members[k] = s.serve(s.site.start(s.site.Hosts[k]))
}

// finish stops the load, and checks that each acknowledged command was applied once.
func (s *soak) finish() {
	for _, stop := range s.stopLoad {
		stop()
	}
	s.witness.checkCounters(s.t, s.members[0])
}
