package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/persist"
)

type backupCommand struct {
	connection `embed:""`
	File       string `arg:"" help:"New file for the backup, or - for the standard output."`
	JSON       bool   `help:"Print the member and the index as JSON, unless the file is -."`
}

func (c *backupCommand) Run(out *printer) error {
	return c.use(func(client *groupClient) error {
		member, status, err := client.first()
		if err != nil {
			return err
		}
		if err := verdict.CheckBackup(status); err != nil {
			return err
		}
		var index raft.Index
		write := func(ctx context.Context, w io.Writer) error { // without timeout: it may take long
			meta, state, err := client.OpenSnapshot(ctx, member)
			if err != nil {
				return err
			}
			index = meta.Index
			return persist.WriteBackup(w, c.Group, meta, state)
		}
		if c.File == "-" {
			return write(context.Background(), out.w)
		}
		switch err = createFile(c.File, write); {
		case err != nil:
		case c.JSON:
			out.line(snapshotJSON, status.Id, index)
		default:
			out.line("%s has all commands up to index %d", c.File, index)
		}
		return err
	})
}

// createFile makes a new file, which gets its name only when it is complete and durable. A signal
// ends the context of write.
func createFile(name string, write func(context.Context, io.Writer) error) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	checkNew := func() error {
		if _, err := os.Lstat(name); err == nil {
			return fmt.Errorf("%s exists: choose a new file", name)
		}
		return nil
	}
	if err := checkNew(); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	if err := errors.Join(write(ctx, file), file.Sync(), file.Close(), checkNew()); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), name); err != nil {
		return err
	}
	if dir, err := os.Open(filepath.Dir(name)); err == nil {
		_, _ = dir.Sync(), dir.Close() // not every file system can sync a directory
	}
	return nil
}
