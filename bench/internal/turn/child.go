package turn

import (
	"context"
	"errors"
	"fmt"
	"os"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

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
	Kind                    workload.Kind
	Number                  uint64 // 0: a client without a replica
	Addresses, Dirs         []string
	Groups, SnapshotEntries int
}

// A replicaReply answers a replicaRequest.
type replicaReply struct {
	Error string
	Tally tally.Tally
	Usage meter.Usage
	// Term is that of the command that was written, and Refused says why none was.
	Term    uint64
	Refused string
}

// A child is a replica in a process of its own.
type child struct {
	number uint64
	pipe   *subprocess.Pipe
}

func newReplicaStart(contender string, p contender.Plan, number uint64) *replicaStart {
	s := &replicaStart{
		Contender: contender, Kind: p.Kind, Number: number,
		Groups: p.Groups, SnapshotEntries: p.SnapshotEntries,
	}
	for _, m := range p.Members {
		s.Addresses, s.Dirs = append(s.Addresses, m.Address), append(s.Dirs, m.Dir)
	}
	return s
}

// startChild starts a replica in a process of its own.
func startChild(
	ctx context.Context, c contender.Contender, p contender.Plan, number uint64,
) (*child, error) {
	s := newReplicaStart(c.Name, p, number)
	pipe, err := subprocess.Start(replicaProcess, os.Stderr)
	if err != nil {
		return nil, err
	}
	ch := &child{number: number, pipe: pipe}
	if _, err := ch.ask(ctx, replicaRequest{Start: s}); err != nil {
		return nil, errors.Join(err, pipe.Close())
	}
	return ch, nil
}

func (c *child) ask(ctx context.Context, q replicaRequest) (replicaReply, error) {
	ctx, cancel := context.WithTimeout(ctx, contender.AskTime)
	defer cancel()
	var a replicaReply
	err := c.pipe.Ask(ctx, q, &a)
	if err == nil && a.Error != "" {
		err = errors.New(a.Error)
	}
	if err != nil {
		return a, fmt.Errorf("replica %d: %w", c.number, err)
	}
	return a, nil
}

func (c *child) tally() (tally.Tally, error) {
	a, err := c.ask(context.Background(), replicaRequest{What: "tally"})
	return a.Tally, err
}

func (c *child) usage() (meter.Usage, error) {
	a, err := c.ask(context.Background(), replicaRequest{What: "usage"})
	return a.Usage, err
}

func (c *child) stop() error {
	return errors.Join(c.order(context.Background(), "stop"), c.pipe.Close())
}

// order asks for what has no answer but success.
func (c *child) order(ctx context.Context, what string) error {
	_, err := c.ask(ctx, replicaRequest{What: what})
	return err
}

// kill ends the process, and returns when it has ended.
func (c *child) kill() {
	c.pipe.Kill()
	_ = c.pipe.Close() // reports the kill
}

// beReplica is what the process of a replica does.
func beReplica() error {
	var own contender.Replica
	return subprocess.Serve(func(
		ctx context.Context, q replicaRequest,
	) (a replicaReply, err error) {
		switch {
		case q.Start != nil && own == nil:
			own, err = q.Start.start()
		case own == nil:
			err = errors.New("the replica has not been started")
		case q.What == "lead":
			err = own.Lead(ctx)
		case q.What == "write":
			command := make([]byte, tally.CommandBytesMin)
			tally.Number(command, q.Proposer, q.Place)
			var refused error
			if a.Term, refused = own.(contender.Writer).Write(ctx, command); refused != nil {
				a.Refused = refused.Error()
			}
		case q.What == "tally":
			a.Tally = own.Tally()
		case q.What == "usage":
			a.Usage, err = meter.OwnUsage()
		case q.What == "stop":
			err = own.Stop()
		default:
			err = fmt.Errorf("there is no request %q", q.What)
		}
		if err != nil {
			a.Error = err.Error()
		}
		return a, nil
	})
}

func (s *replicaStart) plan() contender.Plan {
	p := contender.Plan{
		Kind: s.Kind, Here: []uint64{s.Number}, Groups: s.Groups,
		SnapshotEntries: s.SnapshotEntries, Log: os.Stderr,
	}
	for i := range s.Addresses {
		p.Members = append(p.Members,
			contender.Endpoint{Number: uint64(i) + 1, Address: s.Addresses[i], Dir: s.Dirs[i]})
	}
	return p
}

func (s *replicaStart) start() (contender.Replica, error) {
	c, err := lineup.Named(s.Contender)
	if err != nil {
		return nil, err
	}
	p := s.plan()
	if s.Number == 0 {
		return c.Connect(p)
	}
	replicas, err := c.Start(p)
	if err != nil {
		return nil, err
	}
	return replicas[0], nil
}
