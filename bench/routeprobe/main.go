// Command routeprobe measures how fast data moves over long, narrow and lossy routes, for the
// workload distance of bench. It writes its results to standard output as JSON.
//
// Each host is a process in a namespace of package network, so the kernel's TCP sees delay, loss
// and a router's queue. The namespaces end with the program.
//
// It is a program of its own, so that some hosts can run the build of the last release.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"regexp"
	"time"

	"example.com/raftactor/bench/internal/network"
	"example.com/raftactor/bench/internal/subprocess"
)

// settings are the flags.
type settings struct {
	dir, rows, other string
	warmUp, duration time.Duration
	isPlain          bool
}

// results has the figures by name, in seconds or bytes, and the reasons for those that are missing.
type results struct {
	Figures map[string]float64 `json:"figures"`
	Missing map[string]string  `json:"missing"`
}

func main() {
	var s settings
	flag.StringVar(&s.dir, "dir", os.TempDir(), "the `directory` for the members' stores")
	flag.StringVar(&s.rows, "rows", "", "a regular `expression` for the rows to measure")
	flag.StringVar(&s.other, "other", "", "another build of this `program`, for hosts 2 and up")
	flag.DurationVar(&s.duration, "duration", 10*time.Second, "how long a rate is measured")
	flag.DurationVar(&s.warmUp, "warmup", 3*time.Second, "how long its load goes on before that")
	flag.BoolVar(&s.isPlain, "tcp", false, "measure plain TCP on the same routes")
	isCheck := flag.Bool("check", false, "only check that this machine allows the measurement")
	isHost := flag.Bool("host", false, "run as one of the hosts")
	flag.Parse()
	log.SetFlags(0)
	var err error
	switch {
	case *isHost:
		err = subprocess.Serve(new(host).answer)
	case *isCheck:
		err = checkRights()
	default:
		err = measure(s)
	}
	if err != nil {
		log.Fatal(err)
	}
}

func checkRights() error {
	stop, err := network.StartHosts(network.Hosts{
		Count: 1, Control: network.BBR, Start: func(int) error { return nil },
	})
	if err != nil {
		return err
	}
	return stop()
}

func measure(s settings) error {
	chosen, err := regexp.Compile(s.rows)
	if err != nil {
		return fmt.Errorf("-rows: %w", err)
	}
	r := results{Figures: map[string]float64{}, Missing: map[string]string{}}
	for _, row := range rows {
		if !chosen.MatchString(row.name) {
			continue
		}
		figure, err := row.run(s)
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			r.Missing[row.name] = fmt.Sprintf("over %.0f s", requestTimeMax.Seconds())
		case err != nil:
			return fmt.Errorf("%s: %w", row.name, err)
		default:
			r.Figures[row.name] = figure
		}
	}
	return json.NewEncoder(os.Stdout).Encode(r)
}
