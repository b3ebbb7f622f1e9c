package proceduretest

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/internal/harness/proctest"
)

const (
	// servicesAddress is the address in standins/systemctl.
	servicesAddress = "127.0.0.1:7000"
	// stopTimeout is the time after which systemd kills a service by default.
	stopTimeout = 90 * time.Second
)

// services stands in for systemd on all machines. It restarts nothing: the test fails if a process
// ends by itself, unless it has called [Site.AllowExits]. It is safe for concurrent use.
type services struct {
	site    *Site
	mayExit atomic.Bool

	mu        sync.Mutex
	running   map[string]*proctest.Process // guarded by mu; by host
	variables []string                     // guarded by mu
}

func startServices(site *Site) *services {
	s := &services{site: site, running: map[string]*proctest.Process{}}
	listener, err := net.Listen("tcp", servicesAddress)
	must(site.t, err)
	site.t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go s.serve(conn)
		}
	}()
	return s
}

// serve answers a line with a host and the arguments of systemctl.
func (s *services) serve(conn net.Conn) {
	defer conn.Close()
	line, _ := bufio.NewReader(conn).ReadString('\n') // a part of a line is no command
	host, command, _ := strings.Cut(strings.TrimSpace(line), " ")
	err := fmt.Errorf("the stand-in has no command %q", command)
	command, isOfService := strings.CutSuffix(command, " "+s.site.Service)
	if !isOfService {
		command = ""
	}
	var output string
	switch command {
	case "cat":
		output, err = s.unit()
	case "show -p User -p DynamicUser":
		output, err = "User=\nDynamicUser=no\n", nil
	case "show -p ActiveState -p SubState", "show -p ActiveState -p SubState -p NRestarts":
		output, err = s.state(host), nil
	case "journal":
		if p := s.process(host); p != nil {
			output = p.Log.String()
		}
		err = nil
	case "start", "enable --now":
		err = s.start(host)
	case "stop", "disable --now":
		err = s.stop(host)
	case "is-active":
		err = s.checkActive(host)
	case "restart":
		if err = s.stop(host); err == nil {
			err = s.start(host)
		}
	}
	fmt.Fprintln(conn, cmp.Or(err, errors.New("ok")))
	fmt.Fprint(conn, output)
}

func (s *services) unit() (string, error) {
	text, err := os.ReadFile(filepath.Join(Root(s.site.t), "deploy/hosts/systemd/app.service"))
	return string(text), err
}

// state returns the properties of a service. A process that has ended waits for its restart.
func (s *services) state(host string) string {
	switch p := s.process(host); {
	case p == nil:
		return "NRestarts=0\nActiveState=inactive\nSubState=dead\n"
	case p.HasEnded():
		return "NRestarts=0\nActiveState=activating\nSubState=auto-restart\n"
	}
	return "NRestarts=0\nActiveState=active\nSubState=running\n"
}

func (s *services) process(host string) *proctest.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running[host]
}

func (s *services) checkActive(host string) error {
	if !slices.Contains(s.hosts(), host) {
		return errors.New("inactive")
	}
	return nil
}

func (s *services) start(host string) error {
	cmd, err := s.command(host)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running[host] != nil {
		return nil
	}
	t := s.site.t
	cmd.Env = append(cmd.Env, s.variables...)
	p := proctest.Start(t, host, cmd)
	s.running[host] = p
	t.Cleanup(func() {
		if s.take(host) == p && p.HasEnded() && !s.mayExit.Load() {
			t.Errorf("the service of %s has ended by itself", host)
		}
	})
	return nil
}

// command returns the process that the shipped unit describes.
func (s *services) command(host string) (*exec.Cmd, error) {
	unit, err := s.unit()
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{Dir: s.site.Path(host), Env: []string{}}
	for line := range strings.Lines(unit) {
		key, value, _ := strings.Cut(line, "=")
		words := strings.Fields(value)
		for k, word := range words {
			words[k] = s.site.Adapt(word, host)
		}
		switch key {
		case "ExecStart":
			cmd.Path, cmd.Args = s.site.Path(host, words[0]), words
		case "Environment":
			cmd.Env = append(cmd.Env, words...)
		case "EnvironmentFile":
			text, err := os.ReadFile(s.site.Path(host, words[0]))
			if err != nil {
				return nil, err
			}
			cmd.Env = append(cmd.Env, strings.Fields(string(text))...)
		}
	}
	// The machines share one network, so "all addresses" can only be the machine's own.
	for k, variable := range cmd.Env {
		cmd.Env[k] = strings.Replace(variable, "_LISTEN=:", "_LISTEN="+ipOf(host)+":", 1)
	}
	return cmd, nil
}

func (s *services) stop(host string) error {
	p := s.take(host)
	if p == nil {
		return nil
	}
	if p.HasEnded() && !s.mayExit.Load() {
		return fmt.Errorf("the service of %s has ended by itself", host)
	}
	p.Terminate()
	select {
	case <-p.Ended():
		return nil
	case <-time.After(stopTimeout):
		return fmt.Errorf("the service of %s has not stopped within %v", host, stopTimeout)
	}
}

// take returns the process of a machine, or nil. Its end is expected from now on.
func (s *services) take(host string) *proctest.Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.running[host]
	delete(s.running, host)
	return p
}

func (s *services) hosts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.running))
}

func (s *services) setVariables(variables []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.variables = variables
}
