package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/page"
	"example.com/raftactor/bench/internal/workload"
)

// errNoDisk is what durable workloads get where nothing is durable.
var errNoDisk = errors.New("nothing is durable there: name a directory on a disk with -dir")

// makeBase makes the directory below which all stores are. On a file system in
// memory it warns, or fails unless the user has chosen that one.
func makeBase(o options, host *cloud.Host, stderr io.Writer) (string, error) {
	if host != nil { // the stores get volumes of their own
		return os.MkdirTemp(host.Dir(), "bench-")
	}
	durable := false
	for _, name := range o.workloads {
		durable = durable || workload.Named(name).Kind != workload.InMemory
	}
	places := []string{o.dir}
	if o.dir == "" {
		places = []string{os.TempDir(), "/var/tmp"}
		if own, err := os.UserCacheDir(); err == nil {
			places = append(places, own)
		}
	}
	for _, place := range places {
		if durable && inRAM(page.FileSystem(place)) && o.dir == "" {
			continue
		}
		if durable && inRAM(page.FileSystem(place)) {
			fmt.Fprintf(stderr, "WARNING: %s is on %s, in memory: "+
				"the durable figures of this run are worth nothing\n",
				place, page.FileSystem(place))
		}
		base, err := os.MkdirTemp(place, "raftactor-bench-")
		if err != nil && o.dir != "" {
			return "", fmt.Errorf("-dir: %w", err)
		}
		if err == nil {
			return base, nil
		}
	}
	return "", fmt.Errorf("tried %s: %w", strings.Join(places, ", "), errNoDisk)
}

// inRAM reports whether a file system keeps nothing.
func inRAM(name string) bool { return name == "tmpfs" || name == "ramfs" }
