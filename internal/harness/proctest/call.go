//go:build unix

package proctest

import (
	"errors"
	"fmt"
	"io"
	"net/rpc"
	"os"
	"time"
)

// ErrNoReply is the error of a call that has timed out.
var ErrNoReply = errors.New("no reply")

// pipes join both directions between a test and a child to one connection.
type pipes struct {
	io.Reader
	io.WriteCloser
}

// Serve answers the calls of [Process.Call] in a child, until its standard input ends. The methods
// of the receiver must suit net/rpc. They run concurrently, and must not print to the standard
// output.
func Serve(receiver any) error {
	if err := rpc.RegisterName("child", receiver); err != nil {
		return err
	}
	rpc.ServeConn(pipes{os.Stdin, os.Stdout})
	return nil
}

// Call calls a method of the receiver that the child has passed to [Serve]. It fails if the process
// ends. After the first call, Input and Output belong to the calls.
func (p *Process) Call[R any](method string, argument any, timeout time.Duration) (R, error) {
	var reply, none R
	select {
	case call := <-p.client().Go("child."+method, argument, &reply, nil).Done:
		return reply, call.Error
	case <-time.After(timeout):
		return none, fmt.Errorf("%s at %s: %w within %v", method, p.name, ErrNoReply, timeout)
	}
}
