package proctest

import (
	"fmt"
	"log"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
)

// T is the part of testing.TB that this package needs. [RunProgram] provides it outside of tests.
type T interface {
	Helper()
	Cleanup(func())
	TempDir() string
	Failed() bool
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
}

// RunProgram is for a program that is no test, such as a benchmark. It calls main, and then kills
// the children and removes the directories, also after a panic, Ctrl-C or SIGTERM. If the program
// was interrupted or has failed, it exits with the code 1.
func RunProgram(main func(T)) {
	p := new(program)
	end := sync.OnceFunc(p.end)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals
		end()
		os.Exit(1)
	}()
	defer end()
	main(p)
	end()
	if p.Failed() {
		os.Exit(1)
	}
}

// A program is the T of RunProgram. Its Fatalf panics.
type program struct {
	hasFailed atomic.Bool

	mu       sync.Mutex
	cleanups []func() // guarded by mu
	hasEnded bool     // guarded by mu
}

func (p *program) Helper()                           {}
func (p *program) Failed() bool                      { return p.hasFailed.Load() }
func (p *program) Logf(format string, args ...any)   { log.Printf(format, args...) }
func (p *program) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func (p *program) Errorf(format string, args ...any) {
	p.hasFailed.Store(true)
	p.Logf(format, args...)
}

func (p *program) TempDir() string {
	dir, err := os.MkdirTemp("", "proctest")
	check(p, err)
	p.Cleanup(func() { _ = os.RemoveAll(dir) }) // the program is about to end
	return dir
}

func (p *program) Cleanup(cleanup func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasEnded { // main goes on for a moment after a signal
		cleanup()
		return
	}
	p.cleanups = append(p.cleanups, cleanup)
}

func (p *program) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hasEnded = true
	for _, cleanup := range slices.Backward(p.cleanups) {
		cleanup()
	}
}

func check(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("proctest: %v", err)
	}
}
