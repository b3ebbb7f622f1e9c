package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// askTime is how long a process of a replica may take to answer.
const askTime = 60 * time.Second

// A replicaRequest asks the process of one replica something: Start first.
type replicaRequest struct {
	Start *replicaStart `json:",omitempty"`
	What  string        `json:",omitempty"` // "lead", "write", "tally", "usage" or "stop"
	// Proposer and Place number the command to write.
	Proposer, Place uint64 `json:",omitempty"`
}

// A replicaStart is a plan, as it travels.
type replicaStart struct {
	Contender               string
	Kind                    kind
	Number                  uint64 // 0: a client without a replica
	Addresses, Dirs         []string
	Groups, SnapshotEntries int
}

// A replicaReply answers a replicaRequest.
type replicaReply struct {
	Error string
	Tally tally
	Usage usage
	// Term is that of the command that was written, and Refused says why none was.
	Term    uint64
	Refused string
}

// A child is a replica in a process of its own.
type child struct {
	number uint64
	pipe   *pipe
}

func newReplicaStart(contender string, p plan, number uint64) *replicaStart {
	s := &replicaStart{
		Contender: contender, Kind: p.kind, Number: number,
		Groups: p.groups, SnapshotEntries: p.snapshotEntries,
	}
	for _, m := range p.members {
		s.Addresses, s.Dirs = append(s.Addresses, m.address), append(s.Dirs, m.dir)
	}
	return s
}

// startChild starts a replica in a process of its own.
func startChild(ctx context.Context, c contender, p plan, number uint64) (*child, error) {
	s := newReplicaStart(c.name, p, number)
	pipe, err := startProcess(replicaProcess, os.Stderr)
	if err != nil {
		return nil, err
	}
	ch := &child{number: number, pipe: pipe}
	if _, err := ch.ask(ctx, replicaRequest{Start: s}); err != nil {
		return nil, errors.Join(err, pipe.close())
	}
	return ch, nil
}

func (c *child) ask(ctx context.Context, q replicaRequest) (replicaReply, error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var a replicaReply
	err := c.pipe.ask(ctx, q, &a)
	if err == nil && a.Error != "" {
		err = errors.New(a.Error)
	}
	if err != nil {
		return a, fmt.Errorf("replica %d: %w", c.number, err)
	}
	return a, nil
}

func (c *child) tally() (tally, error) {
	a, err := c.ask(context.Background(), replicaRequest{What: "tally"})
	return a.Tally, err
}

func (c *child) usage() (usage, error) {
	a, err := c.ask(context.Background(), replicaRequest{What: "usage"})
	return a.Usage, err
}

func (c *child) stop() error {
	return errors.Join(c.order(context.Background(), "stop"), c.pipe.close())
}

// order asks for what has no answer but success.
func (c *child) order(ctx context.Context, what string) error {
	_, err := c.ask(ctx, replicaRequest{What: what})
	return err
}

// kill ends the process, and returns when it has ended.
func (c *child) kill() {
	c.pipe.kill()
	_ = c.pipe.close() // reports the kill
}

// beReplica is what the process of a replica does.
func beReplica() error {
	var own replica
	return serve(func(ctx context.Context, q replicaRequest) (a replicaReply, err error) {
		switch {
		case q.Start != nil && own == nil:
			own, err = q.Start.start()
		case own == nil:
			err = errors.New("the replica has not been started")
		case q.What == "lead":
			err = own.lead(ctx)
		case q.What == "write":
			command := make([]byte, commandBytesMin)
			number(command, q.Proposer, q.Place)
			var refused error
			if a.Term, refused = own.(writer).write(ctx, command); refused != nil {
				a.Refused = refused.Error()
			}
		case q.What == "tally":
			a.Tally = own.tally()
		case q.What == "usage":
			a.Usage, err = ownUsage()
		case q.What == "stop":
			err = own.stop()
		default:
			err = fmt.Errorf("there is no request %q", q.What)
		}
		if err != nil {
			a.Error = err.Error()
		}
		return a, nil
	})
}

func (s *replicaStart) plan() plan {
	p := plan{
		kind: s.Kind, here: []uint64{s.Number}, groups: s.Groups,
		snapshotEntries: s.SnapshotEntries, log: os.Stderr,
	}
	for i := range s.Addresses {
		p.members = append(p.members, endpoint{number: uint64(i) + 1, address: s.Addresses[i], dir: s.Dirs[i]})
	}
	return p
}

func (s *replicaStart) start() (replica, error) {
	c, err := contenderNamed(s.Contender)
	if err != nil {
		return nil, err
	}
	p := s.plan()
	if s.Number == 0 {
		return c.connect(p)
	}
	replicas, err := c.start(p)
	if err != nil {
		return nil, err
	}
	return replicas[0], nil
}
