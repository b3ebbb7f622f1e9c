package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/bench/internal/child"
	"example.com/raftactor/internal/platform/loopback"
)

// A fleet is a cluster. Its first member is in this process, and makes all calls.
type fleet struct {
	node
	// template has no Dir with disthash.
	template settings
	own      settings
	others   []member
}

type member struct {
	settings
	*child.Process
}

func memberID(port int) string { return fmt.Sprint("member", port) }

// start founds a cluster of three processes.
func (f *fleet) start() {
	all, founders := []settings{f.next(), f.next(), f.next()}, []string{}
	for i, s := range all {
		founders = append(founders, fmt.Sprintf("%d=%s", i+1, s.Address))
	}
	for i := range all {
		if f.template.Dir != "" {
			all[i].ID, all[i].Address = uint64(i+1), ""
			all[i].Founders = strings.Join(founders, ",")
		}
	}
	f.add(all[1])
	f.add(all[2])
	f.own, f.node = all[0], startNode(all[0])
	f.announce()
	f.settle()
}

func (f *fleet) next() settings {
	s := f.template
	s.Port = int(netip.MustParseAddrPort(must(loopback.Address())).Port())
	s.Address = must(loopback.Address())
	s.Dir = filepath.Join(s.Dir, memberID(s.Port))
	return s
}

// add starts a process, and waits until it listens.
func (f *fleet) add(s settings) {
	f.others = append(f.others, member{s, must(child.Start(s, os.Stderr))})
	await("a new process", func() bool {
		conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", s.Port))
		return err == nil && conn.Close() == nil
	})
}

func (f *fleet) join() {
	s := f.next()
	if f.provider != nil {
		s.Join = strings.TrimPrefix(strings.Split(f.own.Founders, ",")[0], "1=")
	}
	f.add(s)
	f.announce()
	f.settle()
}

// leave shuts the newest process down.
func (f *fleet) leave() {
	leaving := f.others[len(f.others)-1]
	f.others = f.others[:len(f.others)-1]
	check(leaving.Input.Close())
	f.announce()
	<-leaving.Exited
}

func (f *fleet) kill() {
	f.others[0].Kill()
	f.others = f.others[1:]
	f.announce()
}

// announce gives disthash an ideal provider, which reports each change to all members at once.
func (f *fleet) announce() {
	if f.provider != nil {
		return
	}
	ports := []int{f.own.Port}
	for _, m := range f.others {
		ports = append(ports, m.Port)
	}
	for _, m := range f.others {
		check(json.NewEncoder(m.Input).Encode(ports))
	}
	f.setMembers(ports)
}

// settle waits until all processes have their shards.
func (f *fleet) settle() {
	time.Sleep(1500 * time.Millisecond) // StartMember sleeps for a second
	await("the placement", func() bool {
		if f.provider == nil {
			return true
		}
		s := f.provider.Status(context.Background())
		isMoving := func(k raftcluster.KindStatus) bool { return k.Moving > 0 }
		return len(s.Processes) == 1+len(f.others) && len(s.Problems) == 0 &&
			!slices.ContainsFunc(s.Kinds, isMoving)
	})
}

// stop ends the cluster. It does nothing the second time.
func (f *fleet) stop() {
	if f.Cluster != nil && f.provider != nil {
		check(f.provider.Close(context.Background()))
	}
	for _, m := range f.others {
		m.Kill()
	}
	if f.Cluster != nil && !f.ActorSystem.IsStopped() {
		f.Shutdown(false)
	}
}

func await(what string, isDone func() bool) {
	for deadline := time.Now().Add(time.Minute); !isDone(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			panic("timed out waiting for " + what)
		}
	}
}
