package raftactor

import (
	"fmt"
	"reflect"
	"time"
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

// checkAlarmer returns an error for a state whose alarms would never be raised.
func (p *program) checkAlarmer() error {
	method, exists := reflect.PointerTo(p.state).MethodByName("Alarm")
	if p.alarm != nil || !exists || method.Type.NumOut() != 3 ||
		method.Type.Out(0) != reflect.TypeFor[time.Time]() {
		return nil
	}
	return fmt.Errorf("the method Alarm of %v has the type %v: want no arguments, and the results "+
		"(time.Time, %v, bool)", p.state, method.Type, p.command)
}
