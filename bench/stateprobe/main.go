// Command stateprobe measures the memory and the readers of one member with a large state, for the
// workload state of bench. It writes its results to standard output as JSON. The command wide times
// the snapshots, backups and starts of such a member.
//
// It is a program of its own, so that it has no other library in its memory.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"time"
)

// settings are the flags.
type settings struct {
	dir, address string
	keys         int
	duration     time.Duration
	restart      bool
}

// results has the figures by name, in seconds, bytes or as ratios.
type results struct {
	Figures map[string]float64 `json:"figures"`
}

func main() {
	var s settings
	kind := flag.String("state", "map", "map for a Go map, or Map for a raftactor.Map")
	flag.StringVar(&s.dir, "dir", "", "the `directory` of the member")
	flag.StringVar(&s.address, "address", "", "a free `address` for the member")
	flag.IntVar(&s.keys, "keys", 1_000_000, "the number of keys")
	flag.DurationVar(&s.duration, "duration", time.Second, "how long a rate is measured")
	flag.BoolVar(&s.restart, "restart", false, "continue with the data of a run without this flag")
	flag.Parse()
	r := results{Figures: map[string]float64{}}
	err := fmt.Errorf("unknown -state %q", *kind)
	if measure, ok := subjects[*kind]; ok {
		err = measure(s, r)
	}
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(r)
	}
	if err != nil {
		log.Fatal(err)
	}
}
