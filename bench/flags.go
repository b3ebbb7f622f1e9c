package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/raftactor/bench/internal/cloud"
	"example.com/raftactor/bench/internal/contender/kv"
	"example.com/raftactor/bench/internal/lineup"
	"example.com/raftactor/bench/internal/load"
	"example.com/raftactor/bench/internal/meter"
	"example.com/raftactor/bench/internal/report"
	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// options are what the flags say.
type options struct {
	workloads, contenders []string
	payloads, concurrency []int
	readConcurrency       []int // concurrency, of reads
	keys, snapshotKeys    []int // of the workloads state and snapshots
	perSecond             int
	etcd, baseline        string
	limit                 time.Duration
	section               string
	idleGroups, groups    []int // of the workloads W5 and groups
	settle, turnLimit     time.Duration
	rounds                int
	failovers             int // rounds, in the workload failover
	warmUp, firstWarmUp   time.Duration
	duration              time.Duration
	json, markdown, dir   string
	chart, summary        string
	show                  string
	quick, slices         bool
	profiles              meter.Profiles
	isOnModel             bool
	model                 cloud.Model
}

// parse reads the flags. An error names the allowed values.
func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	set := flag.NewFlagSet("bench", flag.ContinueOnError)
	set.SetOutput(stderr)
	o.defineRunFlags(set)
	o.defineOutputFlags(set)
	o.model.DefineFlags(set)
	if err := set.Parse(args); err != nil {
		return o, err
	}
	if set.NArg() > 0 {
		return o, fmt.Errorf("%q is no flag; -help names them", set.Arg(0))
	}
	given := map[string]bool{}
	set.Visit(func(f *flag.Flag) { given[f.Name] = true })
	for name, value := range quickDefaults() {
		if o.quick && !given[name] {
			_ = set.Set(name, value) // the values are valid
		}
	}
	if err := o.readLists(set); err != nil {
		return o, err
	}
	o.setWorkloadDefaults(given)
	if o.isOnModel = given["volume"] || given["rtt"]; !o.isOnModel {
		return o, o.validate()
	}
	if !given["workloads"] || set.Lookup("workloads").Value.String() == "all" {
		o.workloads = namesOnModel(o.workloads)
	}
	return o, cmp.Or(o.validate(), o.validateModel())
}

// defineRunFlags defines the flags that choose the measurements. readLists reads those with lists.
func (o *options) defineRunFlags(set *flag.FlagSet) {
	set.String("workloads", "W1,W2,W3", "which of "+strings.Join(workload.Names(), ", "))
	set.String("contenders", "all", "which of "+strings.Join(lineup.Names(), ", "))
	set.StringVar(&o.baseline, "baseline", "",
		"in W1 to W3 and R1 to R3, a `contender` that appears only in the ratios of others")
	set.String("payload", "16,256,4096",
		"bytes of a command, at least "+strconv.Itoa(tally.CommandBytesMin))
	set.String("concurrency", "1,64,1024", "how many requests are outstanding")
	set.String("groups", "1,100,1000",
		"the numbers of groups in the workload groups, and in W5, where the default is 100")
	set.String("keys", "100000,1000000", "the sizes of the workload state, "+
		"and of snapshots, where the default is "+strconv.Itoa(workload.LargeKeys))
	set.DurationVar(&o.settle, "settle", 22*time.Second,
		"how long the workload groups rests before it measures idle groups, in the first round")
	set.DurationVar(&o.turnLimit, "turn-limit", 2*time.Minute,
		"the time limit of a turn in the workload groups")
	set.IntVar(&o.perSecond, "rate", 0, "writes per second in the workloads latency and snapshots "+
		"(default: 25000 and 2000)")
	set.StringVar(&o.etcd, "etcd", "etcd", "the `program` of the etcd server, for the workload kv")
	set.DurationVar(&o.limit, "limit", 0,
		"ends the run after this time without compiling, with fewer rounds (default: no limit)")
	set.DurationVar(&o.duration, "duration", 3*time.Second, "how long each load is measured")
	set.DurationVar(&o.warmUp, "warmup", time.Second, "how long each load goes on before that; "+
		"five times as long where 1 KiB or more goes to disk")
	set.DurationVar(&o.firstWarmUp, "first-warmup", 0,
		"more warm-up for the first load of a turn (default: twice -warmup)")
	set.IntVar(&o.rounds, "rounds", 3,
		"how many turns each contender has in each cell; without this flag "+
			"the workload failover has 30, or 5 with -quick")
	set.BoolVar(&o.slices, "slices", false,
		"in W1 to W3 and R1 to R3, all contenders keep their replicas from round to round")
	set.BoolVar(&o.quick, "quick", false, "few cells and short turns, in less than three minutes")
	set.StringVar(&o.dir, "dir", "",
		"a `directory` on a real disk for durable stores (default: a temporary one)")
}

// defineOutputFlags defines the flags for reports and profiles.
func (o *options) defineOutputFlags(set *flag.FlagSet) {
	set.StringVar(&o.json, "json", "",
		"a `file` for the report as JSON; - is standard output, without a table")
	set.StringVar(&o.markdown, "markdown", "",
		"a `file` for the report's tables in Markdown; - is standard output, without a table")
	set.StringVar(&o.section, "section", "results",
		"the `name` of the marks between which -markdown writes in a page")
	set.StringVar(&o.chart, "chart", "", "a `file` for a chart of "+report.ChartWorkload+" as SVG")
	set.StringVar(&o.summary, "summary", "", "a `file` whose table of headline figures is updated")
	set.StringVar(&o.show, "show", "",
		"shows a report again, from a `file` of -json, and measures nothing")
	set.StringVar(&o.profiles.CPU, "cpuprofile", "",
		"a `file` for a CPU profile; like the next four it takes one contender and cell")
	set.StringVar(&o.profiles.Memory, "memprofile", "", "a `file` for a profile of allocations")
	set.StringVar(&o.profiles.Mutex, "mutexprofile", "",
		"a `file` for a profile of contended mutexes")
	set.StringVar(&o.profiles.Block, "blockprofile", "", "a `file` for a profile of blocking")
	set.StringVar(&o.profiles.Trace, "trace", "", "a `file` for an execution trace")
}

// readLists reads the flags with lists of names or numbers.
func (o *options) readLists(set *flag.FlagSet) error {
	var errs [6]error
	o.workloads, errs[0] = choose(set.Lookup("workloads"), workload.Names())
	o.contenders, errs[1] = choose(set.Lookup("contenders"), lineup.Names())
	o.payloads, errs[2] = numbers(set.Lookup("payload"), tally.CommandBytesMin, 1<<20)
	o.concurrency, errs[3] = numbers(set.Lookup("concurrency"), 1, 1<<16)
	o.keys, errs[4] = numbers(set.Lookup("keys"), 100, 100_000_000)
	o.groups, errs[5] = numbers(set.Lookup("groups"), 1, 10_000)
	return errors.Join(errs[:]...)
}

// setWorkloadDefaults sets the options of workloads that have their own default for a flag.
func (o *options) setWorkloadDefaults(given map[string]bool) {
	o.failovers = 30
	if given["rounds"] {
		o.failovers = o.rounds
	} else if o.quick {
		o.failovers = 5
	}
	if !given["first-warmup"] {
		o.firstWarmUp = 2 * o.warmUp
	}
	o.idleGroups = []int{100}
	if given["groups"] {
		o.idleGroups = o.groups
	}
	o.snapshotKeys = []int{workload.SmallKeys, workload.LargeKeys}
	if given["keys"] || o.quick {
		keys := append(o.keys, workload.SmallKeys)
		o.snapshotKeys = slices.Compact(slices.Sorted(slices.Values(keys)))
	}
	o.readConcurrency = o.concurrency
	if o.quick && !given["concurrency"] {
		o.readConcurrency = []int{64}
	}
}

// quickDefaults returns the defaults of the flags with -quick.
func quickDefaults() map[string]string {
	return map[string]string{
		"workloads": "W1,W2,W3,W5,R1", "payload": "16", "keys": "100000",
		"duration": "500ms", "warmup": "300ms", "rounds": "1",
		"contenders": strings.Join(slices.DeleteFunc(lineup.Names(), isNotQuick), ","),
	}
}

// isNotQuick reports whether -quick leaves a contender out. boltdb is what raft-wal was made to
// replace, and takes the most time.
func isNotQuick(name string) bool {
	c, _ := lineup.Named(name)
	return c.IsVariant || strings.HasPrefix(name, "hashicorp-bolt")
}

// validate checks the flags that are not lists.
func (o options) validate() error {
	switch {
	case o.json == "-" && o.markdown == "-":
		return errors.New("-json and -markdown cannot both have standard output: name a file")
	case o.chart != "" && o.show == "" && !slices.Contains(o.workloads, report.ChartWorkload):
		return report.ErrNoChart
	case o.baseline != "" && !slices.Contains(o.contenders, o.baseline):
		return fmt.Errorf("-baseline is %q: one of -contenders is wanted", o.baseline)
	case len(o.idleGroups) > 1 && slices.Contains(o.workloads, "W5"):
		return errors.New("-groups has several numbers: W5 takes one")
	case o.settle < 0 || o.turnLimit <= 0:
		return fmt.Errorf("-settle is %v and -turn-limit %v: positive times are wanted", o.settle,
			o.turnLimit)
	case o.rounds < 1 || o.rounds > 1000:
		return fmt.Errorf("-rounds is %d: a number from 1 to 1000 is wanted", o.rounds)
	case o.duration < 10*time.Millisecond || o.duration > time.Hour:
		return fmt.Errorf("-duration is %v: from 10ms to 1h is wanted", o.duration)
	case o.warmUp < 0 || o.warmUp > time.Hour:
		return fmt.Errorf("-warmup is %v: from 0s to 1h is wanted", o.warmUp)
	case o.perSecond < 0 || o.perSecond > 1_000_000:
		return fmt.Errorf("-rate is %d: a number from 1 to 1000000 is wanted", o.perSecond)
	case o.limit < 0 || o.firstWarmUp < 0:
		return fmt.Errorf("-limit is %v and -first-warmup %v: positive times are wanted",
			o.limit, o.firstWarmUp)
	case o.profiles.Any() && slices.ContainsFunc(o.cells(), workload.Cell.LacksProfiles):
		return errors.New("a profile is of this program: name one of the workloads W1 to W3, " +
			"R1 to R3 or groups")
	case o.profiles.Any() && (len(o.contenders) != 1 || len(o.cells()) != 1 || o.rounds != 1):
		return errors.New("a profile is of one turn: name one each with -contenders, -workloads, " +
			"-payload, -concurrency and -groups, and give -rounds 1")
	}
	return nil
}

// cells are all that there are to fill, in order.
func (o options) cells() []workload.Cell {
	var all []workload.Cell
	for _, name := range o.workloads {
		all = append(all, o.cellsOf(workload.Named(name))...)
	}
	return all
}

func (o options) cellsOf(w workload.Workload) (all []workload.Cell) {
	one := workload.Cell{Workload: w.Name, PayloadBytes: tally.CommandBytesMin, Outstanding: 1}
	if w.PerSecond > 0 {
		one.PerSecond, one.Outstanding = cmp.Or(o.perSecond, w.PerSecond), load.FixedLoadWorkers
	}
	switch {
	case w.Kind == workload.InSnapshots:
		for _, one.Keys = range o.snapshotKeys {
			all = append(all, one)
		}
	case w.PerSecond > 0:
		all = append(all, one)
	case w.Idle:
		one.Groups = o.idleGroups[0]
		all = append(all, one)
	case w.Kind == workload.InFailover:
		for _, one.Scenario = range workload.Scenarios {
			all = append(all, one)
		}
	case w.Kind == workload.InState:
		for _, keys := range o.keys {
			all = append(all, workload.Cell{Workload: w.Name, Keys: keys})
		}
	case w.Kind == workload.InDistance:
		all = append(all, workload.Cell{Workload: w.Name})
	case w.Kind == workload.InService:
		all = append(all, workload.Cell{Workload: w.Name, Keys: min(kv.Keys, slices.Min(o.keys))})
	case w.Kind == workload.InGroups:
		for _, groups := range o.groups {
			all = append(all, workload.Cell{Workload: w.Name, Groups: groups})
		}
	case w.Reads: // they carry nothing
		for _, one.Outstanding = range o.readConcurrency {
			all = append(all, one)
		}
	default:
		for _, one.PayloadBytes = range o.payloads {
			for _, one.Outstanding = range o.concurrency {
				all = append(all, one)
			}
		}
	}
	return all
}

// roundsOf is how many turns each contender has in a cell.
func (o options) roundsOf(c workload.Cell) int {
	if workload.Named(c.Workload).Kind == workload.InFailover {
		return o.failovers
	}
	return o.rounds
}

// choose reads a list of names, in the order of the allowed ones.
func choose(f *flag.Flag, allowed []string) ([]string, error) {
	list := f.Value.String()
	if list == "all" {
		return allowed, nil
	}
	asked := strings.Split(list, ",")
	for _, a := range asked {
		if !slices.Contains(allowed, a) {
			return nil, fmt.Errorf("-%s has %q in it; allowed are all, or a list of %s",
				f.Name, a, strings.Join(allowed, ", "))
		}
	}
	isLeftOut := func(name string) bool { return !slices.Contains(asked, name) }
	return slices.DeleteFunc(slices.Clone(allowed), isLeftOut), nil
}

// numbers reads a list of numbers.
func numbers(f *flag.Flag, least, most int) ([]int, error) {
	var all []int
	for word := range strings.SplitSeq(f.Value.String(), ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n < least || n > most {
			return nil, fmt.Errorf("-%s has %q in it; a list of numbers from %d to %d is wanted",
				f.Name, word, least, most)
		}
		if !slices.Contains(all, n) {
			all = append(all, n)
		}
	}
	return all, nil
}
