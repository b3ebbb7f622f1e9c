package remoting_test

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/waittest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

func padded(founders []raft.Member) []raft.Member {
	for k := range founders {
		founders[k].Address = " " + founders[k].Address + "\t"
	}
	return founders
}

func TestSpacesAroundAddressesAreIgnored(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSites(t, 4)
	s[0].start(padded(foundersAt(s[:3]...))...)
	s[1].start(padded(foundersAt(s[:3]...))...)
	s[2].start(foundersAt(s[:3]...)...)
	s[0].add(1)

	s[3].start()
	check(t, s[0].client.AddMember(patient(t), 4, " "+s[3].address()))
	reply, err := s[0].system.Root.RequestFuture(s[0].pid, &raft.ChangeMembers{
		Change: raft.ChangeMembers_ADD, Id: 4, Address: s[3].address() + "\r\n",
	}, patience).Result()
	check(t, err)
	if rejected, ok := reply.(*raft.Rejected); ok {
		t.Fatal(rejected.Err())
	}
	s[0].promote(s[3])

	s[3].stop()
	s[3].dir = t.TempDir()
	s[3].start()
	s[0].replace(s[3], " "+s[3].address()+" ")

	s[0].stop()
	s[0].start(foundersAt(s[:3]...)...) // with the spelling corrected
	expectValues(s, 1)
	s[0].expectAddresses(s...)
}

// storeSpaces gives founders the first entry that release 0.9 writes for addresses with spaces.
func storeSpaces(founders []*site) {
	var stored node.Configuration
	for _, s := range founders {
		stored.Members = append(stored.Members,
			node.Member{ID: s.id, Suffrage: node.Voter, Address: " " + s.address()})
	}
	for _, s := range founders {
		s.writeLog(func(node.Incarnation) []node.Configuration {
			return []node.Configuration{stored}
		})
	}
}

func TestFoundersThatHaveStoredSpacesFormTheirGroup(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	s := newSites(t, 3)
	storeSpaces(s)
	s[0].start(padded(foundersAt(s...))...)
	s[1].start(foundersAt(s...)...)
	s[2].start()
	s[0].add(1)
	expectValues(s, 1)
	s[0].expectAddresses(s...)

	// Release 0.9 needs the exact addresses, in case of a rollback.
	waittest.Until(t, "a log without spaces", func() bool {
		found, err := persist.Inspect(s[0].dir)
		if err != nil || len(found.Members) == 0 {
			return false // the store is in use
		}
		var addresses string
		for _, m := range found.Members[0].Configuration.Members {
			addresses += m.Address
		}
		return addresses != "" && !strings.Contains(addresses, " ")
	})
}

func TestRemotingMayAdvertiseAnAddressWithSpaces(t *testing.T) {
	sampletest.SkipIfQuick(t)
	if !proctest.IsAlone(t) {
		return
	}
	address := proxytest.FreeAddress(t)
	spaced := &host{system: actor.NewActorSystem()}
	spaced.remote = remote.NewRemote(spaced.system,
		configAt(address, remote.WithAdvertisedHost(" "+address), remoting.Prepare))
	spaced.remote.Start()
	t.Cleanup(func() { spaced.remote.Shutdown(false) })
	conn, err := net.Dial("tcp", address) // keeps the server idle, as in startHosts
	check(t, err)
	_, err = conn.Read(make([]byte, 1))
	check(t, err)
	s := []*site{newSites(t, 1)[0], newSite(t, spaced, 2)}
	_, err = conn.Write([]byte{0})
	check(t, errors.Join(err, conn.Close()))

	bootstrap(s...)
	s[1].lead()
	s[0].add(2)
	expectValues(s, 1, 2)
}

func TestTheLinkIgnoresSpacesToo(t *testing.T) {
	sampletest.SkipIfQuick(t)
	var s []*site
	var transports []raft.Transport
	for id := range raft.ID(2) {
		system := actor.NewActorSystem()
		link, err := raftremote.Start(system,
			raftremote.Config{Listen: proxytest.FreeAddress(t), Insecure: true})
		check(t, err)
		t.Cleanup(func() { _ = link.Stop(t.Context()) }) // at once
		s = append(s, newSite(t, &host{system: system}, id+1))
		transports = append(transports, link.Transport())
	}
	storeSpaces(s)
	for k, founder := range s {
		founder.startWith(transports[k], padded(foundersAt(s...))...)
	}
	s[0].add(1)
	expectValues(s, 1)
	s[0].expectAddresses(s...)
}
