package producttest

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/internal/resources"
)

const skipRefusal = "this member has applied that command"

// addAndName adds a number, and returns the setting that would skip its command.
func (r *replayer) addAndName(n int) (setting string) {
	add(r.t, r.v, n)
	return fmt.Sprint("sum:", r.v.WriteIndex())
}

func (r *replayer) expectFailure(text string) {
	r.t.Helper()
	select {
	case <-r.v.Done():
	case <-patient(r.t).Done():
	}
	expectError(r.t, r.v.Err(), text)
}

// poisonAndCrash adds 100, fails the member, and ends its process before the member can record its
// stop. It returns the settings that would skip the two commands.
func (r *replayer) poisonAndCrash() (succeeded, failed string) {
	r.restart(func(total *int, n int) (int, error) {
		if n == poison {
			r.Kill()
		}
		return addOrPanic(total, n)
	})
	succeeded = r.addAndName(100)
	failed = fmt.Sprint("sum:", r.v.WriteIndex()+1)
	synctest.Wait() // or the store's work after its start may fail first, at the killed disk
	go r.v.Propose(r.t.Context(), poison)
	r.expectFailure("RAFTACTOR_SKIP=" + failed)
	r.stop()
	return succeeded, failed
}

func TestSkipRefusesACommandThatHasSucceededBeforeAStop(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(1)
		r.Options.Skip = r.addAndName(5)
		for range 2 { // the refusal must not replace the record
			r.restart(addUp)
			r.expectFailure(skipRefusal)
		}
		r.Options.Skip = ""
		r.restart(addUp)
		r.expect(105, false)
	})
}

func TestSkipRefusesACommandBeforeARecordedFailure(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		wrong, right := r.poisonAndCrash()
		r.Options.Skip = wrong + "," + right
		r.start(addOrPanic)
		r.expectFailure(skipRefusal)
		r.Options.Skip = right
		for range 2 {
			r.restart(addOrPanic)
			r.expect(100, false)
		}
	})
}

// Such a record may come from a run that has skipped the command.
func TestSkipIgnoresAFailureThatRelease011HasRecorded(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		earlier, failed := r.poisonAndCrash()
		r.Options.Skip = earlier + "," + failed
		file := string(resources.FailureFileOf(r.Options.Dir, "sum"))
		data, err := os.ReadFile(file)
		must(t, err)
		must(t, os.WriteFile(file, regexp.MustCompile(`,"Skips":\[]`).ReplaceAll(data, nil), 0o600))
		r.start(addOrPanic)
		r.expect(0, false)
	})
}

func TestACommandThatEndsTheProcessCanBeSkipped(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		r.addHundreds(1)
		_, r.Options.Skip = r.poisonAndCrash()
		must(t, os.Remove(string(resources.FailureFileOf(r.Options.Dir, "sum"))))
		r.start(addOrPanic)
		r.expect(200, false)
	})
}

func TestNoAdviceSkipsACommandThatFailsOnlyInAReplay(t *testing.T) {
	withReplayers(t, 1, func(t *testing.T, all []*replayer) {
		r := all[0]
		setting := r.addAndName(poison)
		r.restart(addOrPanic)
		r.expectFailure("do not skip it: run the former program")
		r.Options.Skip = setting
		r.restart(addOrPanic)
		r.expectFailure(skipRefusal)
	})
}

func TestAnIndexThatIsListedTwiceIsSkippedOnAllMembers(t *testing.T) {
	withReplayers(t, 3, func(t *testing.T, all []*replayer) {
		all[0].addHundreds(1)
		all[1].restart(addOrPanic)
		all[2].restart(addOrPanic)
		must(t, all[0].v.TransferLeadership(patient(t), 1))
		// The restarts may have sent the client to a follower, which would fail before its reply.
		time.Sleep(time.Minute)
		add(t, all[0].v, 0)
		setting := all[0].addAndName(poison)
		all[0].Options.Skip = setting
		all[0].restart(addUp)
		all[0].expectFailure("list it twice")
		for _, r := range all {
			r.Options.Skip = setting + "," + setting
			r.restart(addOrPanic)
		}
		for _, r := range all {
			r.expect(100, false)
			expectSkipping(t, r.v, 100, true)
		}
	})
}
