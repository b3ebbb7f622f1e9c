package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"

	raft "example.com/raftactor/actor"
)

// A view is a read transaction. It writes a copy of the database's file.
type view struct{ *bolt.Tx }

// Release implements [raft.View].
func (v view) Release() { _ = v.Rollback() }

// Snapshot implements [raft.Machine].
func (c *counts) Snapshot() (raft.View, error) {
	tx, err := c.db.Begin(false)
	return view{tx}, err
}

// Restore replaces the database's file. After a crash, there is the old one or the new one, each
// with its own index.
func (c *counts) Restore(state io.Reader) error {
	path := c.db.Path()
	if err := writeFile(path+".new", state); err != nil {
		return fmt.Errorf("restoring %s: %w", path, err)
	}
	if err := errors.Join(c.db.Close(), os.Rename(path+".new", path)); err != nil {
		return fmt.Errorf("restoring %s: %w", path, err)
	}
	restored, err := openCounts(path)
	if err == nil {
		*c = *restored
	}
	return err
}

func writeFile(path string, content io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Sync(), f.Close())
}
