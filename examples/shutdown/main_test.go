//go:build unix

package main

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// The test binary is the service if this variable is set.
const serviceVariable = "SHUTDOWN_TEST_SERVICE"

func TestMain(m *testing.M) {
	if os.Getenv(serviceVariable) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// start starts the service, and returns its URL for orders.
func start(t *testing.T, dir string) (service *exec.Cmd, url string) {
	t.Helper()
	service = exec.CommandContext(t.Context(), os.Args[0], "-http", "127.0.0.1:0")
	service.Env = append(os.Environ(), serviceVariable+"=1", "RAFTACTOR_DIR="+dir)
	service.Stderr = new(strings.Builder)
	output, err := service.StdoutPipe()
	if err = errors.Join(err, service.Start()); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(output).ReadString('\n')
	if err != nil {
		t.Fatalf("the service has ended: %v\n%s", service.Wait(), service.Stderr)
	}
	return service, "http://" + strings.Fields(line)[2] + "/orders/tea"
}

// terminate wants the service to end without an error or a warning.
func terminate(t *testing.T, service *exec.Cmd) {
	t.Helper()
	err := errors.Join(service.Process.Signal(syscall.SIGTERM), service.Wait())
	log := service.Stderr.(*strings.Builder).String()
	if err != nil || strings.Contains(log, "WRN") {
		t.Errorf("got %v, want a clean end:\n%s", err, log)
	}
}

// place returns the number of a new order, or zero if the service has not accepted the request.
func place(t *testing.T, url string) int {
	response, err := http.Post(url, "", nil)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	number, err := strconv.Atoi(strings.TrimSpace(string(body)))
	if err != nil {
		t.Errorf("got %s: %s, want a number", response.Status, body)
	}
	return number
}

// The callers are more than the pricers, so SIGTERM finds requests at each of their steps.
func TestEachRecordedOrderHasGotItsReply(t *testing.T) {
	dir := t.TempDir()
	service, url := start(t, dir)
	var answered atomic.Int64
	var callers sync.WaitGroup
	busy := make(chan struct{})
	for range 10 * pricerCount {
		callers.Go(func() {
			for place(t, url) != 0 {
				if answered.Add(1) == 100 {
					close(busy)
				}
			}
		})
	}
	ended := make(chan struct{})
	go func() { callers.Wait(); close(ended) }()
	select {
	case <-busy:
	case <-ended:
		t.Error("the callers have ended before SIGTERM")
	}
	terminate(t, service)
	<-ended

	service, url = start(t, dir)
	if recorded := place(t, url) - 1; recorded != int(answered.Load()) {
		t.Errorf("got %d recorded orders, and %d replies", recorded, answered.Load())
	}
	terminate(t, service)
}
