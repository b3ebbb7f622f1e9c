package raftactor

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/value/state"
)

// An Alarmer is a state that asks for a command at a time, for example to end a lease. Implement it
// on the pointer to the state, with the type of its commands.
//
// The leader proposes the command when it is due, also after a failover or a restart, and again as
// long as Alarm returns it. So the command may be applied late, and more than once: the apply
// function compares [Meta].Time with the state, and does what is due.
type Alarmer[C any] interface {
	// Alarm returns the earliest command, if there is one. The rules of [Value.Read] apply.
	Alarm() (at time.Time, command C, ok bool)
}

const (
	// clockCheck is the age at which the group's time is read again, because clocks can be set.
	clockCheck = time.Second
	// alarmWaitMax limits a single wait, for the same reason.
	alarmWaitMax = time.Minute
	// Pauses before an alarm is repeated that the command has not changed.
	repeatPauseMin, repeatPauseMax = time.Millisecond, time.Second
)

// An alarm is a result of [Alarmer.Alarm]. Without a command, encoded is nil.
type alarm struct {
	at      time.Time
	encoded []byte
}

// alarms proposes the alarms of a value during one leadership.
type alarms[S, C, R any] struct {
	value   *Value[S, C, R]
	watcher *state.Watcher[S]
	logger  hclog.Logger

	// groupTime was the group's time at checked.
	groupTime, checked time.Time
	// last is the alarm that was last proposed, and pause the time before it is repeated.
	last  alarm
	pause time.Duration
	// failure is the last one in the log.
	failure string
}

// checkAlarmer returns an error for a state whose alarms would never be raised.
func checkAlarmer[S, C any]() error {
	method, exists := reflect.TypeFor[*S]().MethodByName("Alarm")
	if _, ok := any(new(S)).(Alarmer[C]); ok || !exists || method.Type.NumOut() != 3 ||
		method.Type.Out(0) != reflect.TypeFor[time.Time]() {
		return nil
	}
	return fmt.Errorf("the method Alarm of %v has the type %v: want no arguments, and the results "+
		"(time.Time, %v, bool)", reflect.TypeFor[S](), method.Type, reflect.TypeFor[C]())
}

func (v *Value[S, C, R]) startAlarms() {
	if _, ok := any((*S)(nil)).(Alarmer[C]); !ok {
		return
	}
	go func() {
		for {
			leading, _, err := v.member.AwaitLeadership(context.Background())
			if err != nil {
				return
			}
			a := alarms[S, C, R]{
				value: v, watcher: v.machine.state.NewWatcher(), logger: v.self.Logger(),
			}
			for leading.Err() == nil {
				a.step(leading)
			}
			a.watcher.Close()
		}
	}()
}

// step waits for the next alarm or for a change of the state, or proposes an alarm that is due.
func (a *alarms[S, C, R]) step(ctx context.Context) {
	next, err := a.next()
	if a.report(err); next.encoded == nil {
		_ = a.watcher.Wait(ctx)
		return
	}
	if wait := next.at.Sub(a.now(ctx)); wait > 0 {
		due, cancel := context.WithTimeout(ctx, min(wait, alarmWaitMax))
		defer cancel()
		_ = a.watcher.Wait(due)
		return
	}
	if !next.at.Equal(a.last.at) || !bytes.Equal(next.encoded, a.last.encoded) {
		a.last, a.pause, a.failure = next, 0, ""
	}
	if _, err = a.value.client.Propose(ctx, next.encoded); err == nil && a.pause == repeatPauseMax {
		err = fmt.Errorf("the command for %v has not ended its alarm", next.at)
	}
	if ctx.Err() == nil {
		a.report(err)
	}
	if a.pause > 0 {
		_ = async.Sleep(ctx, a.pause)
	}
	a.pause = min(max(2*a.pause, repeatPauseMin), repeatPauseMax)
}

func (a *alarms[S, C, R]) next() (next alarm, err error) {
	defer recoverAs(&err, "Alarm")
	_ = a.watcher.Read(func(s *S) { // a failure ends the leadership
		at, command, ok := any(s).(Alarmer[C]).Alarm()
		if !ok {
			return
		}
		var encoded []byte
		if encoded, err = encodeCommand(a.value.machine.encoding, command); err == nil {
			next = alarm{at, append([]byte{}, encoded...)}
		}
	})
	return next, err
}

// now returns a time that the next command will have at least. It may differ from this clock.
func (a *alarms[S, C, R]) now(ctx context.Context) time.Time {
	if time.Since(a.checked) > clockCheck {
		if status, err := a.value.Status(ctx); err == nil {
			a.groupTime, a.checked = time.Unix(0, status.TimeUnixNano), time.Now()
		}
	}
	return a.groupTime.Add(time.Since(a.checked))
}

// report logs a failure, unless it is the same as before.
func (a *alarms[S, C, R]) report(err error) {
	if err != nil && err.Error() != a.failure {
		a.failure = err.Error()
		a.logger.Error("alarm failed", "error", err)
	}
}
