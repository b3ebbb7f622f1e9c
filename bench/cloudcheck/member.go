package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/bench/internal/subprocess"
	"example.com/raftactor/persist"
)

// memberRole is the role of a process with members.
const memberRole = "member"

type memberSettings struct {
	ID   int
	Dir  string
	Data dataset
}

// A stopFunc stops the members of a process gracefully, within stopTime.
type stopFunc func(context.Context) error

const stopTime = time.Minute

func isMember() bool { return subprocess.OwnRole() == memberRole }

// serve runs the members of one process until the standard input ends, which begins with their
// settings. It writes its observations to the standard output. Both are JSON.
func serve() (err error) {
	var s memberSettings
	if err := json.NewDecoder(os.Stdin).Decode(&s); err != nil {
		return err
	}
	var mu sync.Mutex
	out := json.NewEncoder(os.Stdout)
	o := newObserver(address(s.ID), func(seen observation) {
		mu.Lock()
		defer mu.Unlock()
		_ = out.Encode(seen) // fails only if the witness has ended
	})
	options := raftactor.Options{
		Dir: s.Dir, Address: address(s.ID), Founders: founders(), Join: addressList(founderCount),
		Insecure: true, Logger: o.logger,
	}
	if s.Data.SegmentMiB != 0 {
		store, openErr := persist.Open(s.Dir,
			persist.Options{Logger: o.logger, SegmentBytes: int64(s.Data.SegmentMiB) << 20})
		if openErr != nil {
			return openErr
		}
		defer func() { err = errors.Join(err, store.Close()) }()
		options.ID, options.Dir, options.Store = uint64(s.ID), "", store
	}
	start := startValues
	if s.Data.AreGrains {
		start = startGrains
	}
	stop, err := start(o.newSystem(), s.Data, options)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	o.isStopping.Store(true)
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	return errors.Join(err, stop(ctx))
}
