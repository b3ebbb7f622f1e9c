package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// obviousWait is far more than the noise of a quiet machine. A wait of that length is not worth a
// second run of the operation, which takes many times as long.
const obviousWait = time.Second

func (p *probe[S]) measureSnapshot(ctx context.Context) error {
	p.Figures["rest"] = restingBytes()
	nothing := func() error {
		time.Sleep(p.duration)
		return nil
	}
	if err := p.measureWaits(ctx, "quiet", nothing); err != nil {
		return err
	}
	return p.measureWaits(ctx, "snapshot", func() error { return p.member.Snapshot(ctx) })
}

func (p *probe[S]) measureBackup(ctx context.Context) error {
	return p.measureWaits(ctx, "backup", func() error { return p.member.Backup(ctx, io.Discard) })
}

// measureWaits runs an operation twice: beside a writer, and beside a backlog.
func (p *probe[S]) measureWaits(ctx context.Context, name string, operation func() error) error {
	if err := p.write(ctx, false); err != nil { // a snapshot needs a new entry
		return err
	}
	rest := restingBytes()
	peak, begin := samplePeak(), time.Now()
	wait, err := p.longestWrite(ctx, operation)
	p.Figures[name+" time"] = time.Since(begin).Seconds()
	p.Figures[name+" peak"] = peak() / rest
	p.Figures[name+" wait"] = wait.Seconds()
	if err != nil {
		return fmt.Errorf("%s beside a writer: %w", name, err)
	}
	if wait > obviousWait {
		p.Missing[name+" held"] = "not separated"
		return nil
	}
	held, err := p.backlog.longestGap(func() error { return p.write(ctx, true) }, operation)
	p.Figures[name+" held"] = held.Seconds()
	if err != nil {
		return fmt.Errorf("%s beside a backlog: %w", name, err)
	}
	return nil
}

// longestWrite returns the longest time that a write takes during an operation. The writer pauses
// for a millisecond after each.
func (p *probe[S]) longestWrite(
	ctx context.Context, operation func() error,
) (longest time.Duration, err error) {
	done := make(chan error, 1)
	go func() { done <- operation() }()
	for len(done) == 0 && err == nil {
		begin := time.Now()
		err = p.write(ctx, false)
		longest = max(longest, time.Since(begin))
		time.Sleep(time.Millisecond)
	}
	return longest, errors.Join(err, <-done)
}
