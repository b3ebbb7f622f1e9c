package raftcluster

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
)

// A stopMark is the path of an empty file that says that a founder has stopped in order. The log
// cannot: the last processes to stop have no majority. It is "" for other processes, and without a
// directory.
type stopMark string

func (p *Provider) stopMark() stopMark {
	dir := p.options.Raft.Dir
	if store, ok := p.options.Raft.Store.(interface{ Dir() string }); ok {
		dir = store.Dir()
	}
	if dir == "" || p.options.founderID() == 0 {
		return ""
	}
	name := fmt.Sprintf("cluster-%.8x.stopped", sha256.Sum256([]byte(p.cluster.Config.Name)))
	return stopMark(filepath.Join(dir, name))
}

// set needs no sync. Without the file, the stop counts as a crash, which is the safe side.
func (m stopMark) set(logger *slog.Logger) {
	if m == "" {
		return
	}
	if err := os.WriteFile(string(m), nil, 0o600); err != nil {
		logger.Warn("this stop will count as a crash", "error", err)
	}
}

// take removes the file, and reports whether it was there.
func (m stopMark) take() bool { return m != "" && os.Remove(string(m)) == nil }
