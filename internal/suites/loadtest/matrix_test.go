package loadtest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric/noop"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func TestMain(m *testing.M) {
	otel.SetMeterProvider(noop.NewMeterProvider()) // the default one keeps all actor systems
	os.Exit(m.Run())
}

// An outcome has the columns of a row, which the package comment describes.
type outcome struct {
	succeeded, refused, unknown, applied, bystander int
	recovery                                        float64
}

// sample has a row for each rule of the pacing.
var sample = []string{
	"ask,burst=450,10ms,at-leader",
	"submit,burst=100,100ms,at-leader",
	"ask,lasting,10ms,rtt=300ms",
	"ask,30x30s,100ms,senders=3,at-leader",
	"ask,10x30s,700ms,at-leader",
	"submit,steady,mixed,rtt=300ms,cut-all=6s",
	"ask,10x30s,150ms,at-leader,timeout=1s",
	"ask-nil,burst=100,250ms,leave",
	"ask-stop,40x15s,50ms",
	"ask-nil,burst=1500,10ms,slow=250ms",
	"ask-nil,burst=1500,10ms,cut-all=12s",
	"ask-nil,burst=1500,10ms,close",
	"ask-nil,burst=500,first=1x8s",
	"ask-nil,burst=8000,2ms",
	"ask-both,steady,10ms,rtt=80ms,slow=8s",
	"message,burst=900,10ms,PendingMax=100",
}

func TestTheSampleNamesRows(t *testing.T) {
	for _, name := range sample {
		if !slices.ContainsFunc(allRows(), func(r row) bool { return r.String() == name }) {
			t.Errorf("got no row with the name %s", name)
		}
	}
}

func TestLoadMatrix(t *testing.T) {
	// -all, -for or a pattern for rows asks for more than the sample.
	isSample := sampletest.Stride(2) > 1 &&
		!strings.Contains(flag.Lookup("test.run").Value.String(), "/")
	released := readTable(t, "testdata/0.8.txt")
	var table strings.Builder
	fmt.Fprintf(&table, "%-70s succeeded refused unknown applied bystander recovery\n", "row")
	for _, r := range allRows() {
		if isSample && !slices.Contains(sample, r.String()) {
			continue
		}
		t.Run(r.String(), func(t *testing.T) {
			var got outcome
			simtest.Run(t, func(t *testing.T, w *simtest.World) { got = r.run(t, w) })
			before, isRecorded := released[r.String()]
			fmt.Fprintf(&table, "%-70v %v", r, got)
			if !isRecorded {
				t.Error("got no record of 0.8 for this row")
			} else if got.isWorseThan(before) {
				fmt.Fprintf(&table, "\n%70s %v", "is worse than in 0.8:", before)
			}
			table.WriteString("\n")
			r.check(t, got, before)
		})
	}
	if testing.Verbose() {
		fmt.Print(table.String())
	}
}

func (r row) check(t *testing.T, got, released outcome) {
	if got.applied < released.applied-r.appliedSpread(released) {
		t.Errorf("got %d applied commands, want the %d of 0.8", got.applied, released.applied)
	}
	if got.succeeded < r.succeededMin {
		t.Errorf("got %d successes, want at least %d", got.succeeded, r.succeededMin)
	}
	isImport := r.call == askWithoutCallback && r.load.steps == 1
	if isImport && got.applied != r.load.commands {
		t.Errorf("got %d applied commands, want all", got.applied)
	}
	if r.sparesBystander && got.bystander > 0 {
		t.Errorf("got %d failures of the bystander, want none", got.bystander)
	}
	if !r.call.isPaced() && r.pendingMax == 0 {
		return
	}
	if limit := 2 * cmp.Or(r.timeout, defaultTimeout); got.recovery > limit.Seconds() {
		t.Errorf("got a failure %.1f s after its cause, want none after %v", got.recovery, limit)
	}
	limit := r.load.commands * r.load.steps * r.unknownMax / 100
	if r.call.isPaced() && r.event.run == nil && got.unknown > limit {
		t.Errorf("got %d unknown outcomes, want at most %d", got.unknown, limit)
	}
}

// appliedSpread is the difference in applied commands between two runs of the same code. It is zero
// unless commands time out: the election after a cut takes a random time.
func (r row) appliedSpread(released outcome) int {
	withCallback := released.succeeded + released.refused + released.unknown
	sent := r.load.commands*r.load.steps - withCallback
	if released.applied == sent || r.load.steps == 1 {
		return 0
	}
	return sent * int(2*sec/step) / r.load.steps
}

// isWorseThan reports whether a column is over 5 % worse. It ignores two calls or half a second,
// by which two runs of the same code differ.
func (o outcome) isWorseThan(other outcome) bool {
	exceeds := func(a, b int) bool { return a > b+max(b/20, 2) }
	return exceeds(other.succeeded, o.succeeded) || exceeds(o.unknown, other.unknown) ||
		exceeds(other.applied, o.applied) ||
		exceeds(o.bystander, other.bystander) || o.recovery > other.recovery+0.5
}

func (o outcome) String() string {
	return fmt.Sprintf("%9d %7d %7d %7d %9d %8.1f",
		o.succeeded, o.refused, o.unknown, o.applied, o.bystander, o.recovery)
}

// readTable reads a table that TestLoadMatrix has printed.
func readTable(t *testing.T, file string) map[string]outcome {
	text, err := os.ReadFile(file)
	must(t, err)
	_, rows, _ := strings.Cut(string(text), "\n")
	table := map[string]outcome{}
	for line := range strings.Lines(rows) {
		var name string
		var o outcome
		_, err := fmt.Sscan(line, &name,
			&o.succeeded, &o.refused, &o.unknown, &o.applied, &o.bystander, &o.recovery)
		must(t, err)
		table[name] = o
	}
	return table
}
