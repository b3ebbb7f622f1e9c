package floor

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"example.com/raftactor/bench/internal/contender"
	"example.com/raftactor/bench/internal/intake"
	"example.com/raftactor/internal/platform/retry"
)

// walLeader is replica 1.
type walLeader struct {
	leaderBase
	file  *walFile
	peers []string
	done  chan struct{}

	conns  []net.Conn // from Lead on
	frames []chan []byte
	acks   chan uint64 // places that a follower has; room for all that is under way
	failed chan error
	others sync.WaitGroup // goroutines of the connections
}

func newWALLeader(p contender.Plan) (*walLeader, error) {
	file, err := newWALFile(p.Members[0].Dir)
	if err != nil {
		return nil, err
	}
	l := &walLeader{file: file, done: make(chan struct{})}
	l.Queue = intake.New()
	l.acks, l.failed = make(chan uint64, 2*(walFollowerLag+2)), make(chan error, 4)
	for _, m := range p.Members[1:] {
		l.peers = append(l.peers, m.Address)
	}
	return l, nil
}

// walFollowerLag is by how many batches the slower follower may be late.
const walFollowerLag = 64

// Lead connects with the followers.
func (l *walLeader) Lead(ctx context.Context) error {
	for _, address := range l.peers {
		conn, err := dialUntil(ctx, address)
		if err != nil {
			return err
		}
		frames := make(chan []byte, walFollowerLag)
		l.conns, l.frames = append(l.conns, conn), append(l.frames, frames)
		l.others.Go(func() { // the writer
			for frame := range frames {
				if _, err := conn.Write(frame); err != nil {
					l.failed <- err
					return
				}
			}
		})
		l.others.Go(func() { // the reader
			in := bufio.NewReader(conn)
			var place [8]byte
			for {
				if _, err := io.ReadFull(in, place[:]); err != nil {
					l.failed <- err
					return
				}
				l.acks <- binary.LittleEndian.Uint64(place[:])
			}
		})
	}
	go l.run()
	return nil
}

func (l *walLeader) run() {
	defer close(l.done)
	var batch []*intake.Request
	for place := uint64(1); ; place++ {
		var more bool
		if batch, more = l.Take(batch); !more {
			return
		}
		start := time.Now()
		frame := pack(make([]byte, walHeaderBytes), batch)
		binary.LittleEndian.PutUint32(frame, uint32(len(frame)-walHeaderBytes))
		binary.LittleEndian.PutUint64(frame[4:], place)
		for _, f := range l.frames {
			f <- frame
		}
		err := l.file.append(frame)
		if err == nil {
			err = l.await(place)
		}
		if err == nil {
			for _, r := range batch {
				l.Record(r.Command)
			}
		}
		l.AnswerAndGather(batch, err, time.Since(start))
	}
}

// await returns when a follower has a batch.
func (l *walLeader) await(place uint64) error {
	for {
		select {
		case ack := <-l.acks:
			if ack == place { // older ones are those of the slower follower
				return nil
			}
		case err := <-l.failed:
			return fmt.Errorf("a follower is gone: %w", err)
		}
	}
}

func (l *walLeader) Stop() error {
	l.Close()
	if l.conns != nil {
		<-l.done
	}
	for i, conn := range l.conns {
		close(l.frames[i])
		_ = conn.Close()
	}
	l.others.Wait()
	return l.file.Close()
}

// dialUntil connects to a replica that may not listen yet.
func dialUntil(ctx context.Context, address string) (net.Conn, error) {
	for {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err == nil || ctx.Err() != nil {
			return conn, err
		}
		retry.Sleep(ctx, 10*time.Millisecond)
	}
}
