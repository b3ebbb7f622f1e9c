package kv

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/workload"
)

// Etcd is the etcd server, with its own client.
var Etcd = contender.Contender{
	Name: "etcd", Kinds: []workload.Kind{workload.InService},
	Build: findEtcd, Measure: measureEtcd,
}

func findEtcd(_ context.Context, s contender.Setup) (string, error) {
	program, err := exec.LookPath(s.Etcd)
	if err != nil {
		return "", contender.AbsentError(fmt.Sprintf("there is no program %q. Install "+
			"Debian's etcd-server or conda-forge's etcd, or name it with -etcd", s.Etcd))
	}
	return program, nil
}

func measureEtcd(ctx context.Context, j workload.Job) (m workload.Measurement, err error) {
	urls, err := subprocess.FreeAddresses(2 * contender.ReplicaCount)
	if err != nil {
		return m, err
	}
	for i := range urls {
		urls[i] = "http://" + urls[i]
	}
	peers, clients := urls[:contender.ReplicaCount], urls[contender.ReplicaCount:]
	var processes servers
	defer processes.kill()
	for i := range contender.ReplicaCount {
		name := fmt.Sprint(i + 1)
		cmd := exec.Command(j.Program, "--name", name, "--data-dir", filepath.Join(j.Dir, name),
			"--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
			"--listen-client-urls", clients[i], "--advertise-client-urls", clients[i],
			"--initial-cluster", contender.Founders(peers),
			"--logger", "zap", "--log-level", "error")
		cmd.Env = []string{} // variables would change its settings
		if err := processes.start(cmd); err != nil {
			return m, err
		}
	}
	s := &etcdService{endpoints: clients}
	if s.client, err = connectEtcd(clients...); err != nil {
		return m, err
	}
	defer s.client.Close()
	version, err := s.await(ctx)
	if err != nil {
		return m, err
	}
	m, err = measureService(ctx, j, s, processes)
	m.Version = version
	return m, err
}

// connectEtcd returns a client that soon tries again if a server does not listen yet.
func connectEtcd(endpoints ...string) (*clientv3.Client, error) {
	const delay = 20 * time.Millisecond
	retry := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: delay, Multiplier: 1, MaxDelay: delay},
		MinConnectTimeout: contender.StartTime,
	})
	return clientv3.New(clientv3.Config{
		Endpoints: endpoints, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{retry},
	})
}

// An etcdService is a client of etcd. The library asks the members in turn.
type etcdService struct {
	client    *clientv3.Client
	endpoints []string
}

// await waits until all members answer, and returns their version.
func (s *etcdService) await(ctx context.Context) (version string, err error) {
	ctx, cancel := context.WithTimeout(ctx, contender.StartTime)
	defer cancel()
	for _, endpoint := range s.endpoints {
		status, err := s.client.Status(ctx, endpoint)
		if err != nil {
			return "", fmt.Errorf("wait for etcd at %s: %w", endpoint, err)
		}
		version = status.Version
	}
	return version, nil
}

func (s *etcdService) put(ctx context.Context, key string, value []byte) error {
	_, err := s.client.Put(ctx, key, string(value))
	return err
}

func (s *etcdService) get(ctx context.Context, key string) ([]byte, error) {
	response, err := s.client.Get(ctx, key)
	if err != nil || len(response.Kvs) == 0 {
		return nil, err
	}
	return response.Kvs[0].Value, nil
}

func (s *etcdService) watch(ctx context.Context, member int, key string) (func() error, error) {
	client, err := connectEtcd(s.endpoints[member])
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = client.Close() }) // reports the end of ctx
	events := client.Watch(ctx, key, clientv3.WithCreatedNotify())
	next := func() error {
		response, ok := <-events
		if !ok {
			return errors.New("etcd has ended the watch")
		}
		return response.Err()
	}
	return next, next() // the first response confirms the watch
}
