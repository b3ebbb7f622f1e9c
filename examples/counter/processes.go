package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	raft "example.com/raftactor/actor"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

const (
	host = "127.0.0.1"
	// childVariable has the settings of a child process, in JSON.
	childVariable = "COUNTER_CHILD"
)

// A child is a process of this program that runs one member.
type child struct {
	Self     raft.Member
	Founders []raft.Member
	Dir      string
}

// startProcesses starts three members, each in a child process. This process has no member, and
// reaches them with Proto.Actor's remoting. It returns those that run, also with an error.
func startProcesses(system *actor.ActorSystem, dir string) (members []member, err error) {
	remote.NewRemote(system, remote.Configure(host, 0, remoting.Prepare)).Start()
	founders, err := foundersAtFreePorts(3)
	if err != nil {
		return nil, err
	}
	for _, founder := range founders {
		m, err := child{Self: founder, Founders: founders, Dir: dir}.start()
		if err != nil {
			return members, fmt.Errorf("starting the process of member %d: %w", founder.ID, err)
		}
		members = append(members, m)
	}
	return members, nil
}

func foundersAtFreePorts(count raft.ID) (founders []raft.Member, err error) {
	for id := range count {
		listener, err := net.Listen("tcp", host+":0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		founders = append(founders, raft.Member{ID: id + 1, Address: listener.Addr().String()})
	}
	return founders, nil
}

// start starts the child, and waits until its member runs. The child ends when its input is closed,
// so it never outlives this process.
func (c child) start() (member, error) {
	program, err := os.Executable()
	if err != nil {
		return member{}, err
	}
	settings, _ := json.Marshal(c) // it has only numbers and strings
	process := exec.Command(program)
	process.Env = append(os.Environ(), childVariable+"="+string(settings))
	process.Stderr = os.Stderr
	input, _ := process.StdinPipe() // Start reports a lack of files, too
	output, _ := process.StdoutPipe()
	if err := process.Start(); err != nil {
		return member{}, err
	}
	if _, err := bufio.NewReader(output).ReadString('\n'); err != nil {
		return member{}, fmt.Errorf("it has ended: %w", process.Wait())
	}
	var isKilled atomic.Bool
	return member{
		pid: actor.NewPID(c.Self.Address, raft.Name(group, c.Self.ID)),
		fail: func() string {
			_ = process.Process.Kill() // it may have ended
			isKilled.Store(true)
			return "is killed"
		},
		close: func() error {
			input.Close()
			if err := process.Wait(); err != nil && !isKilled.Load() {
				return err
			}
			return nil
		},
	}, nil
}

// runIfChild does not return in a child process.
func runIfChild() {
	settings, isChild := os.LookupEnv(childVariable)
	if !isChild {
		return
	}
	var c child
	err := json.Unmarshal([]byte(settings), &c)
	if err == nil {
		err = c.run()
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "counter: member %d: %v\n", c.Self.ID, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// run runs the member until the input ends. One port serves the other members and remoting.
func (c child) run() error {
	system := newSystem(os.Stderr)
	connections, err := raftremote.New(raftremote.Config{Listen: c.Self.Address, Insecure: true})
	if err != nil {
		return err
	}
	if err := connections.Attach(system); err != nil {
		return err
	}
	port := int(netip.MustParseAddrPort(c.Self.Address).Port())
	remote.NewRemote(system, remote.Configure(host, port, connections.Options()...)).Start()

	cfg := raft.Config{ID: c.Self.ID, Members: c.Founders, Transport: connections.Transport()}
	m, err := spawn(system, cfg, c.Dir)
	if err != nil {
		return err
	}
	fmt.Println("started")
	_, _ = io.Copy(io.Discard, os.Stdin) // an error ends the input, too
	return m.close()
}
