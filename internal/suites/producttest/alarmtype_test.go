package producttest

import (
	"testing"
	"time"

	"example.com/raftactor"
)

// These states have a method Alarm with two or three results.
type (
	alarmOf2[A, B any]    struct{}
	alarmOf3[A, B, C any] struct{}
)

func (*alarmOf2[A, B]) Alarm() (a A, b B)         { return a, b }
func (*alarmOf3[A, B, C]) Alarm() (a A, b B, c C) { return a, b, c }

func openAlarmer[S any](t *testing.T) error {
	v, err := raftactor.Open(newSystem(t), "alarms", raftactor.Options{},
		func(*S, kitchenCommand) (int, error) { return 0, nil })
	if err == nil {
		must(t, v.Close(t.Context()))
	}
	return err
}

func TestOnlyAnAlarmThatResemblesAnAlarmerIsAnError(t *testing.T) {
	simulate(t, func(t *testing.T) {
		expectError(t, openAlarmer[alarmOf2[time.Time, kitchenCommand]](t), "or another name")
		expectError(t, openAlarmer[alarmOf3[kitchenCommand, time.Time, bool]](t), "or another name")
		expectError(t, openAlarmer[alarmOf3[time.Duration, kitchenCommand, bool]](t), "or another name")
		expectError(t, openAlarmer[*alarmOf3[time.Time, kitchenCommand, bool]](t), "is a pointer")
		must(t, openAlarmer[alarmOf2[time.Time, bool]](t))
		must(t, openAlarmer[alarmOf3[time.Time, kitchenCommand, bool]](t))
	})
}
