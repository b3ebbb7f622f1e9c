package repotest_test

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// testService runs the service that counts visits in three processes, with the commands in start.
// Its module is set up as README.md describes. The service continues when a process is killed.
func testService(t *testing.T, program, start string) {
	var install string
	for _, b := range readBlocks(t, "README.md") {
		for line := range strings.Lines(b.text) {
			if strings.HasPrefix(line, "go mod edit") || strings.HasPrefix(line, "go mod tidy") {
				install += line
			}
		}
	}
	clone, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	install = strings.ReplaceAll(install, "../raftactor", clone)
	dir := writeProgram(t, program)
	bash := func(line string) *exec.Cmd {
		command := exec.Command("bash", "-c", line)
		command.Dir, command.Stderr = dir, t.Output()
		return command
	}
	run := func(lines string) {
		t.Helper()
		if err := bash("set -e; " + lines).Run(); err != nil {
			t.Fatalf("%s: %v", lines, err)
		}
	}
	run("go mod init service\n" + install + "go build -o program .")
	start = strings.ReplaceAll(start, "go run .", "exec ./program")
	// "go tool" ignores the build flags in GOFLAGS, so it would compile every package again.
	start = strings.ReplaceAll(start, "go tool raftctl", "go run $(go list tool)")
	for _, address := range regexp.MustCompile(`localhost:\d+`).FindAllString(start, -1) {
		start = strings.ReplaceAll(start, address, proxytest.FreeAddress(t))
	}
	var export string
	var processes []*proctest.Process
	var addresses []string
	for line := range strings.Lines(start) {
		switch {
		case strings.HasPrefix(line, "export "):
			export = line
		case strings.HasPrefix(line, "RAFTACTOR_ID="):
			p := proctest.Start(t, line, bash(export+line))
			words := strings.Fields(line)
			processes, addresses = append(processes, p), append(addresses, words[len(words)-1])
		case !strings.HasPrefix(line, "curl "):
			run(line)
		}
	}
	visits := 0
	visit := func(address string) {
		t.Helper()
		for start := time.Now(); ; time.Sleep(10 * time.Millisecond) { // until the process listens
			r, err := http.Get("http://" + address)
			if err != nil && time.Since(start) < time.Minute {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			defer r.Body.Close()
			visits++
			if got, _ := io.ReadAll(r.Body); string(got) != fmt.Sprintln("visit", visits) {
				t.Fatalf("got %s: %s, want visit %d", r.Status, got, visits)
			}
			return
		}
	}
	for _, address := range addresses {
		visit(address)
	}
	processes[0].Kill()
	visit(addresses[1])
	visit(addresses[2])
}
