package kv

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"sync/atomic"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// Example is the program examples/kv, with a client over HTTP.
var Example = contender.Contender{
	Name: "examples/kv", Kinds: []workload.Kind{workload.InService},
	Build: func(ctx context.Context, s contender.Setup) (string, error) {
		return subprocess.GoBuild(ctx, "../examples/kv", filepath.Join(s.Dir, "kv"))
	},
	Measure: measureExample,
}

func measureExample(ctx context.Context, j workload.Job) (m workload.Measurement, err error) {
	addresses, err := subprocess.FreeAddresses(2 * contender.ReplicaCount)
	if err != nil {
		return m, err
	}
	peers, clients := addresses[:contender.ReplicaCount], addresses[contender.ReplicaCount:]
	var processes servers
	defer processes.kill()
	for i := range contender.ReplicaCount {
		cmd := exec.Command(j.Program, "-http", clients[i])
		cmd.Env = []string{
			"RAFTACTOR_FOUNDERS=" + contender.Founders(peers), fmt.Sprint("RAFTACTOR_ID=", i+1),
			"RAFTACTOR_DIR=" + filepath.Join(j.Dir, fmt.Sprint(i+1)), "RAFTACTOR_INSECURE=true",
		}
		if err := processes.start(cmd); err != nil {
			return m, err
		}
	}
	transport := &http.Transport{MaxIdleConnsPerHost: inFlightMax}
	defer transport.CloseIdleConnections()
	client := &httpService{client: http.Client{Transport: transport}, addresses: clients}
	return measureService(ctx, j, client, processes)
}

// An httpService is a client of examples/kv.
type httpService struct {
	client    http.Client
	addresses []string
	turn      atomic.Uint64
}

func (s *httpService) put(ctx context.Context, key string, value []byte) error {
	_, err := s.exchange(ctx, http.MethodPut, key, value)
	return err
}

func (s *httpService) get(ctx context.Context, key string) ([]byte, error) {
	return s.exchange(ctx, http.MethodGet, key, nil)
}

func (s *httpService) exchange(
	ctx context.Context, method, key string, value []byte,
) ([]byte, error) {
	body, err := s.request(ctx, method, int(s.turn.Add(1)%contender.ReplicaCount), "/kv/"+key,
		value)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

func (s *httpService) watch(ctx context.Context, member int, key string) (func() error, error) {
	body, err := s.request(ctx, http.MethodGet, member, "/watch/"+key, nil) // ends with ctx
	if err != nil {
		return nil, err
	}
	events := bufio.NewReader(body)
	next := func() error {
		for {
			if line, err := events.ReadString('\n'); err != nil || line == "\n" {
				return err
			}
		}
	}
	return next, next() // the first event has the state
}

func (s *httpService) request(
	ctx context.Context, method string, member int, path string, body []byte,
) (io.ReadCloser, error) {
	url := "http://" + s.addresses[member] + path
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		defer response.Body.Close()
		reason, _ := io.ReadAll(response.Body) // the status is the error
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status,
			bytes.TrimSpace(reason))
	}
	return response.Body, nil
}
