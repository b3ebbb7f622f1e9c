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
	return p.measurePeak(ctx, "snapshot", func() error { return p.member.Snapshot(ctx) })
}

func (p *probe[S]) measureBackup(ctx context.Context) error {
	return p.measurePeak(ctx, "backup", func() error { return p.member.Backup(ctx, io.Discard) })
}

// measurePeak runs an operation beside a writer, which pauses for a millisecond after each write.
func (p *probe[S]) measurePeak(ctx context.Context, name string, operation func() error) error {
	err := p.write(ctx) // a snapshot needs a new entry
	if err != nil {
		return err
	}
	rest := restingBytes()
	peak, done := samplePeak(), make(chan error, 1)
	go func() { done <- operation() }()
	for len(done) == 0 && err == nil {
		err = p.write(ctx)
		time.Sleep(time.Millisecond)
	}
	if err = errors.Join(err, <-done); err != nil {
		return fmt.Errorf("%s beside a writer: %w", name, err)
	}
	p.Figures[name+" peak"] = peak() / rest
	return nil
}
