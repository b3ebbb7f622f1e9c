package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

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

// measureWaits runs an operation beside a writer.
func (p *probe[S]) measureWaits(ctx context.Context, name string, operation func() error) error {
	if err := p.write(ctx); err != nil { // a snapshot needs a new entry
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
		err = p.write(ctx)
		longest = max(longest, time.Since(begin))
		time.Sleep(time.Millisecond)
	}
	return longest, errors.Join(err, <-done)
}
