package raftactor

import (
	"fmt"
	"reflect"
	"time"
)

// An Alarmer is a state that schedules a command for a certain time, for example to end a lease.
// Implement it on the pointer to the state. C is the type of the commands.
//
// The leader proposes the command when it is due, even after a failover or a restart. The command
// may be applied late, and more than once. The apply function must therefore compare [Meta].Time
// with the times in the state, and do only the work that is due.
//
// Only one alarm is in flight at a time, so let each command do a bounded batch of the work that is
// due. The next batch follows at once if Alarm then returns a different time or command. Otherwise
// the leader repeats the command with pauses of up to a second, and logs "alarm failed". No alarm
// fires while the group has no quorum.
type Alarmer[C any] interface {
	// Alarm returns the earliest command and its time. ok is false if there is none. The leader
	// calls Alarm again when the state has changed, so it must be fast. It must only read the
	// state, as the function of [Value.Read] does.
	Alarm() (at time.Time, command C, ok bool)
}

// checkAlarmer returns an error if the state has a method Alarm that resembles [Alarmer] but has
// the wrong signature. Its alarms would silently never fire.
func (p *program) checkAlarmer() error {
	method, exists := reflect.PointerTo(p.state).MethodByName("Alarm")
	if p.alarm != nil || !exists || method.Type.NumOut() != 3 ||
		method.Type.Out(0) != reflect.TypeFor[time.Time]() {
		return nil
	}
	return fmt.Errorf("the method Alarm of %v has the type %v: want no arguments, and the results "+
		"(time.Time, %v, bool)", p.state, method.Type, p.command)
}
