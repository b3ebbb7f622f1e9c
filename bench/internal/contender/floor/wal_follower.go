package floor

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"net"

	"example.com/raftactor/bench/internal/contender"
)

// walFollower is replica 2 or 3.
type walFollower struct {
	followerBase
	file     *walFile
	listener net.Listener
	done     chan struct{}
	err      error // why it has ended; to be read after done
}

func newWALFollower(at contender.Endpoint) (*walFollower, error) {
	file, err := newWALFile(at.Dir)
	if err != nil {
		return nil, err
	}
	f := &walFollower{file: file, done: make(chan struct{})}
	if f.listener, err = net.Listen("tcp", at.Address); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	go func() {
		defer close(f.done)
		f.err = f.follow()
	}()
	return f, nil
}

// follow does as one leader says until that is gone.
func (f *walFollower) follow() error {
	conn, err := f.listener.Accept()
	if err != nil {
		return nil // stopped before there was a leader
	}
	defer conn.Close()
	in := bufio.NewReaderSize(conn, 256<<10)
	var frame []byte
	for {
		header, err := in.Peek(walHeaderBytes)
		if err != nil {
			return nil // the leader has gone
		}
		size := walHeaderBytes + int(binary.LittleEndian.Uint32(header))
		frame = append(frame[:0], make([]byte, size)...)
		if _, err := io.ReadFull(in, frame); err != nil {
			return nil
		}
		if err := f.file.append(frame); err != nil {
			return err
		}
		if _, err := conn.Write(frame[4:walHeaderBytes]); err != nil {
			return nil
		}
		for command := range unpack(frame[walHeaderBytes:]) {
			f.Record(command)
		}
	}
}

func (f *walFollower) Stop() error {
	_ = f.listener.Close()
	<-f.done
	return errors.Join(f.err, f.file.Close())
}
