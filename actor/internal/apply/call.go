package apply

import (
	"errors"
	"fmt"
	"runtime/debug"
)

// A MachinePanic is a panic in a method of the state machine or its view. The member survives it.
type MachinePanic struct{ method, value, Stack string }

func (e *MachinePanic) Error() string { return fmt.Sprintf("%s panicked: %s", e.method, e.value) }

// CallMachine calls a method of the state machine or its view, and returns a panic as a
// [*MachinePanic].
func CallMachine(method string, call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &MachinePanic{method, fmt.Sprint(p), string(debug.Stack())}
		}
	}()
	err = call()
	_ = errors.Is(err, errStopping) // an invalid error, such as a nil pointer, panics here, not later
	return err
}

// stackOf returns the stack of a [*MachinePanic] after a line break, and "" for other errors.
func stackOf(err error) string {
	if panicked, ok := errors.AsType[*MachinePanic](err); ok {
		return "\n" + panicked.Stack
	}
	return ""
}
