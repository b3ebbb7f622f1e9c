package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"example.com/raftactor"
	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/internal/raftctl"
)

// founderCount is the number of processes at the start. Their IDs begin at 1.
const founderCount = 3

// address returns that of a process. The model's network is private, so the ports are free.
func address(id int) string { return fmt.Sprint("127.0.0.1:", 7000+id) }

// addressList returns the addresses of the first processes, with commas.
func addressList(count int) string {
	var list []string
	for id := 1; id <= count; id++ {
		list = append(list, address(id))
	}
	return strings.Join(list, ",")
}

func founders() string {
	var list []string
	for id := 1; id <= founderCount; id++ {
		list = append(list, fmt.Sprint(id, "=", address(id)))
	}
	return strings.Join(list, ",")
}

// A cluster has processes with members, each with a volume of its own. This process is its client.
type cluster struct {
	data      dataset
	dir       string // has the mount points and the backups
	volumes   *cloud.Volumes
	witness   *witness
	processes map[int]*process // by ID
	client    client
}

// newCluster mounts the volumes for the founders, and for one more process.
func newCluster(host *cloud.Host, d dataset, w *witness) (_ *cluster, err error) {
	c := &cluster{data: d, witness: w, processes: map[int]*process{}}
	if c.dir, err = os.MkdirTemp(host.Dir(), "cluster"); err != nil {
		return nil, err
	}
	var dirs []string
	for id := 1; id <= founderCount+1; id++ {
		dirs = append(dirs, c.volume(id))
	}
	c.volumes, err = host.Mount(dirs...)
	return c, err
}

func (c *cluster) volume(id int) string { return filepath.Join(c.dir, fmt.Sprint(id)) }

func (c *cluster) start(id int) error {
	p, err := startProcess(memberSettings{ID: id, Dir: c.volume(id), Data: c.data}, c.witness)
	if err == nil {
		c.processes[id] = p
	}
	return err
}

// bootstrap starts the founders, and connects the client.
func (c *cluster) bootstrap(ctx context.Context) (err error) {
	for id := 1; id <= founderCount; id++ {
		if err := c.start(id); err != nil {
			return err
		}
	}
	err = c.raftctl("status --all --wait --joined --timeout 1m --at", c.addresses())
	if err != nil {
		return err
	}
	o := newObserver("client", c.witness.record)
	options := raftactor.Options{Insecure: true, Logger: o.logger}
	var connected client
	if c.data.AreGrains {
		connected, err = connectGrains(ctx, o.newSystem(), c.data, options)
	} else {
		connected, err = connectValues(o.newSystem(), c.data, options)
	}
	if err == nil {
		c.client = connected
	}
	return err
}

// fill writes all rows of the dataset.
func (c *cluster) fill(ctx context.Context) error {
	const inFlight = 128
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(inFlight)
	for row := 0; row < c.data.rows() && ctx.Err() == nil; row++ {
		calls.Go(func() error { return c.write(ctx, row, rowBytes) })
	}
	return calls.Wait()
}

// write gives a row a new text of so many bytes.
func (c *cluster) write(ctx context.Context, row, bytes int) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	return c.client.write(ctx, row, randomText(bytes))
}

func (c *cluster) addresses() string { return addressList(len(c.processes)) }

// raftctl runs a command of raftctl. The words are separated by spaces, and the arguments follow.
func (c *cluster) raftctl(words string, args ...string) error {
	var out strings.Builder
	args = append(strings.Fields(words), args...)
	if raftctl.Run(raftctl.NewSystem, append(args, "--insecure"), &out, &out) != 0 {
		return fmt.Errorf("raftctl %s:\n%s", strings.Join(args, " "), &out)
	}
	return nil
}

// discard ends all processes, and discards their volumes and backups.
func (c *cluster) discard() (err error) {
	if c.client != nil {
		ctx, cancel := context.WithTimeout(context.Background(), stopTime)
		defer cancel()
		err = c.client.close(ctx)
	}
	for _, p := range c.processes {
		p.kill()
	}
	return errors.Join(err, c.volumes.Unmount(), os.RemoveAll(c.dir))
}
