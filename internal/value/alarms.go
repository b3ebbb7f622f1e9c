package value

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/value/state"
)

// An AlarmFunc returns the time and the command of a state's earliest alarm. An alarm is a command
// that the leader proposes when its time has come. ok is false if the state contains no alarm.
type AlarmFunc func(state any) (at time.Time, command any, ok bool)

const (
	// clockCheck is how often the group's time is read again, because clocks can jump.
	clockCheck = time.Second
	// alarmWaitMax limits a single wait for an alarm, so that a jump of the clock is noticed.
	alarmWaitMax = time.Minute
	// These bound the backoff before an alarm is proposed again, if its command has left the alarm
	// unchanged.
	repeatPauseMin, repeatPauseMax = time.Millisecond, time.Second
)

// An alarm is a result of an [AlarmFunc], with its command encoded. encoded is nil if the state has
// no alarm.
type alarm struct {
	at      time.Time
	encoded []byte
}

func (a alarm) equals(b alarm) bool {
	return a.at.Equal(b.at) && bytes.Equal(a.encoded, b.encoded)
}

// alarms proposes the alarms of a value during one leadership.
type alarms struct {
	earliest AlarmFunc
	machine  *Machine
	group    *group.Group
	watcher  *state.Watcher
	logger   *slog.Logger
	trials   alarmTrials
	idle     *idle.Gate

	// status is the member's last status, or nil, and checked is the time at which it was read.
	status  *raft.Status
	checked time.Time
	// last is the alarm that was last proposed, and repeats counts its proposals so far.
	last    alarm
	repeats int
	// failure is the text of the last error that was logged.
	failure string
}

// RaiseAlarms proposes the command of each alarm in the machine's state when the alarm is due: see
// [AlarmFunc]. It does so only while the member own is the leader, and returns when that member has
// ended.
func (m *Machine) RaiseAlarms(own *member.Member, earliest AlarmFunc) {
	for {
		leading, _, err := own.AwaitLeadership(context.Background())
		if err != nil {
			return
		}
		a := alarms{
			earliest: earliest, machine: m, group: own.Group,
			watcher: m.state.NewWatcher(), logger: own.Logger(), idle: own.IdleGate(),
		}
		a.trials = alarmTrials{machine: m, member: own, logger: a.logger}
		for leading.Err() == nil {
			a.run(persystem.WithCaller(leading, persystem.AlarmLoop))
		}
		a.trials.release()
		a.watcher.Close()
	}
}

// run calls step in a loop until ctx is done. It uses a separate goroutine, because the
// application's Alarm method may call runtime.Goexit. run then logs the failure, and returns when
// the state has changed.
func (a *alarms) run(ctx context.Context) {
	var steps sync.WaitGroup
	steps.Go(func() {
		for ctx.Err() == nil {
			a.step(ctx)
		}
	})
	if steps.Wait(); ctx.Err() == nil {
		a.report(async.ErrGoexit)
		_ = a.watcher.Wait(ctx)
	}
}

// step waits for the next alarm or for a change of the state, or proposes an alarm that is due.
func (a *alarms) step(ctx context.Context) {
	next, err := a.next()
	if a.report(err); next.encoded == nil {
		a.trials.release()
		_ = a.watcher.Wait(ctx)
		return
	}
	if wait := next.at.Sub(a.now(ctx)); wait > 0 {
		a.trials.release()
		due, cancel := context.WithTimeout(ctx, min(wait, a.idle.Stretch(alarmWaitMax)))
		defer cancel()
		_ = a.watcher.Wait(due)
		return
	}
	if a.trials.machine.cfg.HasSkip && !a.trials.allows(ctx, next, a.commandOf(ctx, next)) {
		// Poll instead of waiting for the watcher: a command may fix the state without changing
		// anything that Alarm reads.
		_ = retry.Sleep(ctx, clockCheck)
		return
	}
	if !next.equals(a.last) {
		a.last, a.repeats, a.failure = next, 0, ""
	}
	_, err = a.group.Client().Propose(ctx, next.encoded)
	var pause time.Duration
	if a.repeats > 0 {
		pause = retry.Backoff(repeatPauseMin, repeatPauseMax, a.repeats-1)
	}
	if err == nil && pause == repeatPauseMax {
		err = fmt.Errorf("the command for %v has not ended its alarm", next.at)
	}
	if ctx.Err() == nil {
		a.report(err)
	}
	if pause > 0 {
		_ = retry.Sleep(ctx, pause)
	}
	a.repeats++
}

func (a *alarms) next() (next alarm, err error) {
	defer recoverAs(&err, "Alarm")
	// Read fails only if the state machine has failed, which ends the leadership anyway.
	_ = a.watcher.Read(func(s any) {
		at, command, ok := a.earliest(s)
		if !ok {
			return
		}
		var encoded []byte
		if encoded, err = a.machine.encoding.encodeAlarm(command); err == nil {
			next = alarm{at, append([]byte{}, a.machine.trim(encoded)...)}
		}
	})
	return next, err
}

// now estimates the group's time, which may differ from the local clock. The next command gets at
// least this timestamp.
func (a *alarms) now(ctx context.Context) time.Time {
	if time.Since(a.checked) >= clockCheck {
		if status, err := a.group.Status(ctx); err == nil {
			a.status, a.checked = status, time.Now()
		}
	}
	if a.status == nil {
		return time.Time{}
	}
	return time.Unix(0, a.status.TimeUnixNano).Add(time.Since(a.checked))
}

// commandOf returns an approximation of the command that the state machine would get for a due
// alarm.
func (a *alarms) commandOf(ctx context.Context, due alarm) raft.Command {
	return raft.Command{
		Index: raft.Index(a.status.GetAppliedIndex() + 1), Term: raft.Term(a.status.GetTerm()),
		Time: a.now(ctx).UTC(), Version: a.status.GetGroupVersion(), Data: due.encoded,
	}
}

// report logs a failure, unless its text equals the last one that was logged.
func (a *alarms) report(err error) {
	if err != nil && err.Error() != a.failure {
		a.failure = err.Error()
		a.logger.Error("alarm failed", "error", err)
	}
}
