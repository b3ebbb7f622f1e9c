package raftcluster

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"path/filepath"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/platform/descriptors"
	"example.com/raftactor/internal/platform/synced"
)

// The notes of a process are small files beside its store, for what its log cannot tell it after a
// restart. They survive a power cut, except for a new stopNote. Without a directory, nothing is
// kept.
type notes struct {
	// prefix begins the paths, or is "".
	prefix string
	logger *slog.Logger
}

type note string

const (
	// stopNote says that the process has stopped in order. The last processes to stop have no
	// majority, so they cannot commit that.
	stopNote note = "stopped"
	// founderNote has the address of a founder, which the group may have removed.
	founderNote note = "founder"
	// dataNote says that the partitions of the durable grains have been founded.
	dataNote note = "durable"
	// newcomerNote says that the process has begun without data, and has not been ready since.
	newcomerNote note = "new"
)

func (p *Provider) notes() notes {
	dir := p.options.Raft.Dir
	if store, ok := hooks.As[interface{ Dir() string }](p.options.Raft.Store); ok {
		dir = store.Dir()
	}
	if dir == "" {
		return notes{}
	}
	name := fmt.Sprintf("cluster-%.8x.", sha256.Sum256([]byte(p.cluster.Config.Name)))
	return notes{filepath.Join(dir, name), p.logger}
}

func (n notes) write(which note, text string) {
	if n.prefix == "" {
		return
	}
	writeFile := synced.WriteFile
	if which == stopNote { // a stop must not wait for the disk, and a lost note means more caution
		writeFile = descriptors.WriteFile
	}
	if err := writeFile(n.prefix+string(which), []byte(text), 0o600); err != nil {
		n.logger.Warn("the next start will lack a note", "error", err)
	}
}

// read returns "" for a note that is missing.
func (n notes) read(which note) string {
	if n.prefix == "" {
		return ""
	}
	text, _ := descriptors.ReadFile(n.prefix + string(which))
	return string(text)
}

// take removes a note, and reports whether it was there.
func (n notes) take(which note) bool {
	return n.prefix != "" && synced.Remove(n.prefix+string(which)) == nil
}
