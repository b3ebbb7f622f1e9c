//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"

	"example.com/raftactor/internal/suites/powertest/control"
	"example.com/raftactor/internal/suites/powertest/disk"
	"example.com/raftactor/internal/suites/powertest/ledger"
)

// controlCuts is the number of cuts in the scenario without fsync.
const controlCuts = 10

// A runner records the workloads of scenarios, and verifies cuts in these recordings.
type runner struct {
	fileSystem  string
	sectorBytes int
	disk        control.Client
	random      *rand.Rand
	boots       int
}

// A recording describes one run of a workload.
type recording struct {
	// first is the epoch in which the workload begins, and last is the epoch of its last promise.
	first, last int
	promises    []ledger.Promise
}

// A result counts the outcomes of a scenario.
type result struct {
	cuts, epochs int
	failures     []error
}

// runAll spreads cuts evenly over the rounds of some scenarios, and then runs the control. It
// prints a line for each scenario, and reports whether all had the expected outcome.
func (r *runner) runAll(selected []scenario, cuts int) bool {
	rounds := 0
	for _, s := range selected {
		rounds += s.rounds()
	}
	var total result
	for _, s := range selected {
		share := (cuts - total.cuts) * s.rounds() / rounds
		rounds -= s.rounds()
		got := r.run(s, share, func(err error) { fmt.Printf("FAILED: %s: %v\n", s.name, err) })
		total.cuts += got.cuts
		total.failures = append(total.failures, got.failures...)
	}
	losses := r.runControl()
	fmt.Printf("%s: %d cuts, %d failures; the control lost commands in %d of %d cuts\n",
		r.fileSystem, total.cuts, len(total.failures), losses, controlCuts)
	return len(total.failures) == 0 && losses > 0
}

// runControl returns the number of cuts that have lost commands. Other failures do not count, such
// as a store that does not open, because they would not show that the verification notices a loss.
func (r *runner) runControl() (losses int) {
	failures := r.run(withoutFsync, controlCuts, func(error) {}).failures
	for _, failure := range failures {
		if errors.Is(failure, ledger.ErrLost) {
			losses++
		}
	}
	if losses == 0 {
		fmt.Printf("FAILED: the control has found no loss; its other failures: %v\n", failures)
	}
	return losses
}

// run runs a scenario on an empty file system. Each further round starts from a cut in the second
// half of the previous round, so its workload also recovers from that cut. It calls report
// at each failure.
func (r *runner) run(s scenario, cuts int, report func(error)) (got result) {
	fail := func(err error) {
		got.failures = append(got.failures, err)
		report(err)
	}
	defer func(start time.Time) {
		fmt.Printf("%-8s %3d cuts in %4d epochs, %2d failed, %v\n", s.name, got.cuts, got.epochs,
			len(got.failures), time.Since(start).Round(time.Second))
	}(time.Now())
	check(r.disk.Do(control.Format))
	var facts ledger.Facts
	for round := range s.rounds() {
		j := job{Scenario: s.name, Round: round, Facts: facts}
		rec, err := r.record(s, j)
		if err != nil {
			fail(err)
			return got
		}
		epochs := rec.last - rec.first + 1
		got.epochs += epochs
		share := (cuts - got.cuts) / (s.rounds() - round)
		for _, cut := range r.chooseCuts(rec, share) {
			got.cuts++
			j.Facts = facts.At(cut.Epoch, rec.promises)
			if err := r.verify(cut, j); err != nil {
				fail(fmt.Errorf("%v: %w", cut, err))
			}
		}
		next := rec.last - r.random.IntN((epochs+1)/2)
		check(r.disk.Cut(r.randomCut(next)))
		facts = facts.At(next, rec.promises)
	}
	return got
}

// record runs the preparation and the workload in one boot.
func (r *runner) record(s scenario, j job) (rec recording, err error) {
	check(r.disk.Do(control.Record))
	if err := r.powerOn(); err != nil {
		return rec, err
	}
	defer r.powerOff()
	if s.prepare != nil {
		j.Phase = preparing
		if rec.promises, err = j.run(); err != nil {
			return rec, err
		}
	}
	rec.first = must(r.disk.Epoch())
	j.Phase, j.Facts = working, j.Facts.At(rec.first, rec.promises)
	promises, err := j.run()
	check(r.disk.Do(control.Stop))
	if err != nil {
		return rec, err
	}
	rec.last, rec.promises = promises[len(promises)-1].Epoch, append(rec.promises, promises...)
	return rec, nil
}

// chooseCuts begins with the cut that tests all promises hardest: it comes after the last one, and
// drops all unflushed writes.
func (r *runner) chooseCuts(rec recording, count int) (cuts []disk.Cut) {
	for n, epoch := range ledger.ChooseEpochs(r.random, count, rec.first, rec.last, rec.promises) {
		if n == 0 {
			cuts = append(cuts, disk.Cut{Epoch: epoch})
		} else {
			cuts = append(cuts, r.randomCut(epoch))
		}
	}
	return cuts
}

// randomCut lets the writes of an epoch vanish, or survive by sectors, by blocks or whole.
func (r *runner) randomCut(epoch int) disk.Cut {
	const whole = 1 << 30
	sizes := []int{0, r.sectorBytes, r.sectorBytes, disk.BlockBytes, whole}
	return disk.Cut{
		Epoch: epoch, PieceBytes: sizes[r.random.IntN(len(sizes))], Seed: r.random.Uint64(),
	}
}

func (r *runner) verify(cut disk.Cut, j job) error {
	check(r.disk.Cut(cut))
	if err := r.powerOn(); err != nil {
		return err
	}
	defer r.powerOff()
	j.Phase = verifying
	_, err := j.run()
	return err
}

// powerOn stands for a boot. The kernel replays the journal of the file system.
func (r *runner) powerOn() error {
	r.boots++
	setBootID(r.boots)
	takeKernelLog()
	if err := unix.Mount(dataDevice, mountPoint, r.fileSystem, 0, ""); err != nil {
		return fmt.Errorf("mounting %s: %w\n%s", r.fileSystem, err, takeKernelLog())
	}
	return nil
}

// powerOff empties the kernel's caches. No recording contains the writes of the unmount.
func (r *runner) powerOff() { check(unix.Unmount(mountPoint, 0)) }
