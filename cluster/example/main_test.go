//go:build unix

package main

import (
	"errors"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// runMain is the variable that makes the test binary the example.
const runMain = "RAFTCLUSTER_RUN_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMain) != "" {
		main()
		return
	}
	m.Run()
}

// Outside this module, its internal packages are out of reach.
func TestACopyOfTheExampleNeedsNoInternalPackage(t *testing.T) {
	example, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range append(example.Imports, example.TestImports...) {
		if strings.Contains(path, "/internal/") {
			t.Errorf("the example imports %s", path)
		}
	}
}

func TestASignalLeavesNoFileAndNoProcess(t *testing.T) {
	for name, send := range map[string]func(pid int) error{
		"Ctrl-C": func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"kill":   func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			example := startExample(t, dir)
			if err := send(example.Process.Pid); err != nil {
				t.Fatal(err)
			}
			if err := example.Wait(); err == nil {
				t.Error("got the exit code 0, want another one")
			}
			if err := syscall.Kill(-example.Process.Pid, 0); !errors.Is(err, syscall.ESRCH) {
				t.Errorf("got %v for the process group, want no process", err)
			}
			if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
				t.Errorf("got %v and %v, want no file", left, err)
			}
		})
	}
}

// startExample starts the example as a process group, and waits until a member has files in dir.
func startExample(t *testing.T, dir string) *exec.Cmd {
	example := exec.CommandContext(t.Context(), os.Args[0])
	example.Env = append(os.Environ(), runMain+"=true", "TMPDIR="+dir)
	example.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := example.Start(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if files, _ := filepath.Glob(filepath.Join(dir, "*", "*", "*")); len(files) > 0 {
			return example
		}
		if time.Now().After(deadline) {
			t.Fatal("no member has started")
		}
	}
}
