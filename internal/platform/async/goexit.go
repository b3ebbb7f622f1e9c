package async

import "errors"

// ErrGoexit reports that a function of the application has called runtime.Goexit, and so has
// neither returned nor panicked. A Goexit cannot be stopped, so only deferred calls can handle it.
var ErrGoexit = errors.New("a function of the program has ended its goroutine by runtime.Goexit, " +
	"as FailNow of a test does")

// Resuming calls loop. If loop ends by runtime.Goexit instead of returning, Resuming calls it again
// on a new goroutine. A loop that serves a mailbox needs this, or its actor could not even stop.
func Resuming(loop func()) {
	hasReturned := false
	defer func() {
		if !hasReturned {
			go Resuming(loop)
		}
	}()
	loop()
	hasReturned = true
}
