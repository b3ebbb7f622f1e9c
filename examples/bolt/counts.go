package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"time"

	bolt "go.etcd.io/bbolt"

	raft "example.com/raftactor/actor"
)

// counts is the machine. A command is a word, and its result is the word's new count.
type counts struct {
	db *bolt.DB
	// applied is the index in the database.
	applied raft.Index
}

var (
	_ raft.DurableMachine = (*counts)(nil)
	_ raft.BatchMachine   = (*counts)(nil)
	_ raft.CommandChecker = (*counts)(nil)
)

// The bucket has a count for each word. Its sequence is the index of the last command.
var bucket = []byte("counts")

func openCounts(path string) (*counts, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	// While a snapshot is written, a transaction that has to enlarge the mapping waits for it.
	options := &bolt.Options{Timeout: time.Second, InitialMmapSize: 1 << 30}
	if runtime.GOOS == "windows" { // where the file is as large as its mapping
		options.InitialMmapSize = 16 << 20
	}
	db, err := bolt.Open(path, 0o600, options)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", path, err)
	}
	c := &counts{db: db}
	if err := c.update(func(*bolt.Bucket) error { return nil }); err != nil {
		db.Close()
		return nil, fmt.Errorf("opening %s: %w", path, err)
	}
	return c, nil
}

// update runs a transaction. So the counts and their index change together, or not at all.
func (c *counts) update(change func(*bolt.Bucket) error) error {
	var applied uint64
	err := c.db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists(bucket)
		if err != nil {
			return err
		}
		err = change(b)
		applied = b.Sequence()
		return err
	})
	if err == nil {
		c.applied = raft.Index(applied)
	}
	return err
}

// AppliedIndex implements [raft.DurableMachine].
func (c *counts) AppliedIndex() raft.Index { return c.applied }

// CheckCommand keeps words out of the log that bbolt would reject, on all members.
func (*counts) CheckCommand(word []byte, version uint32) (uint32, error) {
	if len(word) == 0 || len(word) > bolt.MaxKeySize {
		return 0, fmt.Errorf("the word has %d bytes, want 1 to %d", len(word), bolt.MaxKeySize)
	}
	return version, nil
}

// ApplyBatch implements [raft.BatchMachine]: one sync serves all commands.
func (c *counts) ApplyBatch(commands []raft.Command) (results [][]byte, err error) {
	err = c.update(func(b *bolt.Bucket) error {
		for _, command := range commands {
			count := countOf(b, command.Data) + 1
			if err := b.Put(command.Data, binary.AppendUvarint(nil, count)); err != nil {
				return err
			}
			results = append(results, strconv.AppendUint(nil, count, 10))
		}
		return b.SetSequence(uint64(commands[len(commands)-1].Index))
	})
	return results, err
}

// Apply implements [raft.Machine].
func (c *counts) Apply(command raft.Command) ([]byte, error) {
	results, err := c.ApplyBatch([]raft.Command{command})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// Query returns the count of a word.
func (c *counts) Query(word []byte) (result []byte, err error) {
	err = c.db.View(func(tx *bolt.Tx) error {
		result = strconv.AppendUint(nil, countOf(tx.Bucket(bucket), word), 10)
		return nil
	})
	return result, err
}

func countOf(b *bolt.Bucket, word []byte) uint64 {
	count, _ := binary.Uvarint(b.Get(word))
	return count
}
