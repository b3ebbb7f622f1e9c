package main

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/raftactor/bench/internal/cloud"
)

// markEnv makes the test binary run as cloudrun. All processes of a run inherit its value.
const markEnv = "CLOUDRUN_TEST"

func TestMain(m *testing.M) {
	if os.Getenv(markEnv) != "" {
		main()
	}
	os.Exit(m.Run())
}

// A run is one cloudrun, with a directory of its own for temporary files.
type run struct {
	*exec.Cmd
	dir   string
	input io.WriteCloser
	log   strings.Builder
}

func newRun(t *testing.T, args ...string) *run {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	r := &run{Cmd: exec.CommandContext(ctx, os.Args[0], args...), dir: t.TempDir()}
	r.Env = append(os.Environ(), markEnv+"="+r.dir, "TMPDIR="+r.dir)
	r.Stderr, r.SysProcAttr = &r.log, &syscall.SysProcAttr{Setpgid: true}
	r.Cancel = func() error { return r.Process.Signal(syscall.SIGTERM) }
	return r
}

// busyScript leaves unsynced data and a process with an open file. It prints its devices, and exits
// with the code that it reads.
const busyScript = `
	head -c 4000000 /dev/urandom >$VOLUMES/1/data
	setsid sleep 100 >$VOLUMES/2/open &
	echo $(grep "$VOLUMES" /proc/mounts | cut -d' ' -f1)
	read code; exit $code`

// startScript returns the entries of the script's loop devices in /sys, once it runs.
func (r *run) startScript(t *testing.T) (devices []os.FileInfo) {
	t.Helper()
	r.input, _ = r.StdinPipe()
	out, _ := r.StdoutPipe()
	if err := r.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(out).ReadString('\n')
	for path := range strings.FieldsSeq(line) {
		if info, err := os.Stat("/sys/block/" + filepath.Base(path)); err == nil {
			devices = append(devices, info)
		}
	}
	if len(devices) != 2 {
		t.Errorf("got the devices %q, want two", line)
	}
	return devices
}

// processes returns the environments of the run's processes, by id.
func (r *run) processes() map[int][]byte {
	found := map[int][]byte{}
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		if env, _ := os.ReadFile(file); bytes.Contains(env, []byte(markEnv+"="+r.dir+"\x00")) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
			found[pid] = env
		}
	}
	return found
}

func (r *run) killRole(role string) {
	for pid, env := range r.processes() {
		if bytes.Contains(env, []byte("_CLOUD_ROLE="+role)) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
}

func (r *run) wantEnd(t *testing.T, code int, message string) {
	t.Helper()
	if got := r.ProcessState.ExitCode(); got != code || !strings.Contains(r.log.String(), message) {
		t.Errorf("got the exit code %d and\n%s\nwant %d and %q", got, &r.log, code, message)
	}
	if files, err := os.ReadDir(r.dir); err != nil || len(files) > 0 {
		t.Errorf("got the files %v and the error %v, want neither", files, err)
	}
	for pid := range r.processes() {
		t.Errorf("the process %d remains", pid)
	}
	if mounts, _ := os.ReadFile("/proc/mounts"); bytes.Contains(mounts, []byte(r.dir)) {
		t.Errorf("a mount remains below %s", r.dir)
	}
}

func skipWithoutModel(t *testing.T) {
	t.Helper()
	if err := cloud.Check(); err != nil {
		t.Skip(err)
	}
}

func TestNothingRemainsAfterAnyEnd(t *testing.T) {
	skipWithoutModel(t)
	exit := func(code string) func(*run) {
		return func(r *run) { _, _ = io.WriteString(r.input, code+"\n") }
	}
	send := func(signals ...syscall.Signal) func(*run) {
		return func(r *run) {
			for _, s := range signals {
				_ = syscall.Kill(-r.Process.Pid, s) // to the group, as from a terminal
			}
		}
	}
	for name, c := range map[string]struct {
		prefix  string // of the script
		end     func(*run)
		code    int
		message string
	}{
		"success": {"", exit("0"), 0, "physical limit"},
		"failure": {"", exit("7"), 7, ""},
		"Ctrl-C":  {"", send(syscall.SIGINT), 130, ""},
		"SIGTERM": {"", send(syscall.SIGTERM), 143, ""},
		"SIGHUP":  {"", send(syscall.SIGHUP), 143, ""},
		"SIGQUIT": {"", send(syscall.SIGQUIT), 2, "goroutine"},
		"two ignored signals": {
			"trap '' INT TERM", send(syscall.SIGINT, syscall.SIGTERM), 1, "signal: killed",
		},
		"killed guest": {"", func(r *run) { r.killRole("guest") }, 1, "signal: killed"},
		"killed devices": {
			"", func(r *run) { r.killRole("devices") }, 1, "device process has ended",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRun(t, "-volumes", "2", "sh", "-c", c.prefix+busyScript)
			devices := r.startScript(t)
			c.end(r)
			_ = r.Wait()
			r.wantEnd(t, c.code, c.message)
			for _, before := range devices { // a different run may have taken the number since
				now, err := os.Stat("/sys/block/" + before.Name())
				if err == nil && os.SameFile(before, now) {
					t.Errorf("%s remains", before.Name())
				}
			}
		})
	}
}

func TestErrorsNameTheirCause(t *testing.T) {
	for name, c := range map[string]struct {
		args, env  []string
		needsModel bool
		code       int
		message    string
	}{
		"volume":  {args: []string{"-volume", "gp9"}, code: 2, message: "want fast or slow"},
		"rtt":     {args: []string{"-rtt", "30"}, code: 2, message: "such as 30ms"},
		"volumes": {args: []string{"-volumes", "0"}, code: 1, message: "want 1 to 512"},
		"tools": {
			env: []string{"PATH=/nowhere"}, code: 1,
			message: "tc on the PATH (install iproute2), mkfs.ext4 on the PATH (install e2fsprogs)",
		},
		"role":    {env: []string{"RAFTACTOR_CLOUD_ROLE=guest"}, code: 1, message: "unset it"},
		"program": {args: []string{"./absent"}, needsModel: true, code: 1, message: "./absent"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.needsModel {
				skipWithoutModel(t)
			}
			r := newRun(t, c.args...)
			r.Env = append(r.Env, c.env...)
			_ = r.Run()
			r.wantEnd(t, c.code, c.message)
		})
	}
}
