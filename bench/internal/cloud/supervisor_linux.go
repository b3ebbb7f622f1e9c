package cloud

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"example.com/raftactor/bench/internal/network"
	"example.com/raftactor/bench/internal/subprocess"
)

// stopTime is how long the guest may take to end after a signal.
const stopTime = 30 * time.Second

var endSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGQUIT, syscall.SIGHUP}

func runAs(r role, c Config, guest func(*Host) int) (exitCode int, err error) {
	switch r {
	case roleDevices:
		return 0, serveDevices(c.Model)
	case roleGuest:
		host, err := enterHost(c.Model)
		if err != nil {
			return 0, err
		}
		return guest(host), nil
	}
	if err := Check(); err != nil {
		return 0, err
	}
	s := supervisor{Config: c, signals: make(chan os.Signal, 2)}
	err = s.run()
	return s.exitCode, err
}

// A supervisor owns the resources of a model.
type supervisor struct {
	Config
	resources resources
	signals   chan os.Signal
	exitCode  int // of the guest
}

// resources are the parts of a model that the kernel does not remove with the processes.
type resources struct {
	Dir   string
	Loops []loopDevice
}

// resourcesEnv passes the resources to the guest, as JSON.
const resourcesEnv = "RAFTACTOR_CLOUD_RESOURCES"

func (s *supervisor) run() (err error) {
	signal.Notify(s.signals, endSignals...)
	defer signal.Stop(s.signals)
	if s.resources.Dir, err = os.MkdirTemp("", "raftactor-cloud-"); err != nil {
		return err
	}
	if s.resources.Loops, err = addLoopDevices(s.Volumes); err == nil {
		err = subprocess.OnOwnThread(s.runProcesses)
	}
	return errors.Join(err, removeLoopDevices(s.resources.Loops), os.RemoveAll(s.resources.Dir))
}

// runProcesses returns when the guest and the device process have ended. It needs a thread of its
// own, which it moves to the guest's network.
func (s *supervisor) runProcesses() error {
	tun, err := network.EnterLoopback(s.Model.RoundTrip > 0)
	if err != nil {
		return err
	}
	defer tun.Close()
	device, root, err := newFUSEMount()
	if err != nil {
		return err
	}
	devices, err := s.startDevices(device, tun)
	device.Close() // if the device process ends, requests now fail instead of waiting
	if err != nil {
		root.Close()
		return err
	}
	guest, err := s.startGuest(root)
	root.Close() // the device process now ends with the guest's last volume
	if err == nil {
		s.awaitGuest(guest, devices)
		s.exitCode, err = guest.cmd.ProcessState.ExitCode(), guest.err
		if s.exitCode > 0 {
			err = nil // the guest has reported its failure
		}
	}
	late := time.AfterFunc(releaseTime, devices.kill)
	defer late.Stop()
	<-devices.ended
	return errors.Join(devices.err, err)
}

func (s *supervisor) startDevices(fuse, tun *os.File) (p *process, err error) {
	cmd := s.command(roleDevices)
	cmd.Env = append(cmd.Env, "GOMAXPROCS=1")
	cmd.ExtraFiles = []*os.File{fuse, tun}
	cmd.Stderr = os.Stderr // s.Stderr may not be safe for two writers
	err = subprocess.OnOwnThread(func() error {
		if err := becomeRealTime(); err != nil {
			return fmt.Errorf("setting a real-time priority: %w", err)
		}
		p, err = startProcess("the model's device process", cmd)
		return err
	})
	return p, err
}

func (s *supervisor) startGuest(fuseRoot *os.File) (*process, error) {
	// The first process of a namespace ignores a signal until it has installed its handler.
	if len(s.signals) > 0 {
		return nil, errors.New("interrupted while setting up the model")
	}
	encoded, err := json.Marshal(s.resources)
	if err != nil {
		return nil, err
	}
	cmd := s.command(roleGuest)
	cmd.Env = append(cmd.Env, resourcesEnv+"="+string(encoded))
	cmd.ExtraFiles = []*os.File{fuseRoot}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.Stdin, s.Stdout, s.Stderr
	cmd.SysProcAttr.Cloneflags = syscall.CLONE_NEWNS | syscall.CLONE_NEWPID
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	return startProcess("the program on the model", cmd)
}

// command runs this program again. In a session of its own, it receives a terminal's Ctrl-C only
// once, from the supervisor.
func (s *supervisor) command(r role) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe", s.Args...)
	cmd.Args[0] = os.Args[0]
	cmd.Env = append(os.Environ(), roleEnv+"="+string(r))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// awaitGuest returns when the guest has ended.
func (s *supervisor) awaitGuest(guest, devices *process) {
	var deadline <-chan time.Time
	for devicesEnded := devices.ended; ; {
		select {
		case <-guest.ended:
			return
		case <-devicesEnded:
			devicesEnded = nil
			if devices.err != nil {
				guest.kill()
			}
		case <-deadline:
			guest.kill()
		case received := <-s.signals:
			if deadline != nil {
				received = syscall.SIGKILL
			} else if received == syscall.SIGHUP {
				received = syscall.SIGTERM
			}
			_ = guest.cmd.Process.Signal(received) // it may have ended
			deadline = time.After(stopTime)
		}
	}
}
