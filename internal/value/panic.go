package value

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
)

// framesMax limits the number of stack frames in the error for a panic.
const framesMax = 24

// recoverAs, when deferred, turns a panic in one of the application's functions into an error. The
// error contains the stack from the panic up to this package's call. It omits the frames of the
// root package, which only convert types.
func recoverAs(err *error, function string) {
	p := recover()
	if p == nil {
		return
	}
	callers := make([]uintptr, 2*framesMax)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	own, _ := frames.Next()
	ownPackage := own.Function[:strings.LastIndex(own.Function, ".")+1]
	rootPackage := strings.TrimSuffix(ownPackage, "/internal/value.") + "."
	var place, stack strings.Builder
	for count, more := 0, true; more && count < framesMax; {
		var f runtime.Frame
		f, more = frames.Next()
		isOwn := strings.HasPrefix(f.Function, ownPackage)
		switch {
		case isOwn && count > 0:
			more = false
		case isOwn, strings.HasPrefix(f.Function, rootPackage),
			strings.HasPrefix(f.Function, "runtime."):
		default:
			if count++; count == 1 {
				fmt.Fprintf(&place, " at %s:%d", filepath.Base(f.File), f.Line)
			}
			fmt.Fprintf(&stack, "\n\t%s %s:%d", f.Function, f.File, f.Line)
		}
	}
	*err = fmt.Errorf("%s panicked%s: %v%s", function, &place, p, &stack)
}
