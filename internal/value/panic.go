package value

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
)

// framesMax limits the frames of a panic in an error.
const framesMax = 24

// recoverAs is deferred, and turns a panic of the program's function into an error. That has the
// stack from the panic up to the call by this package, without the root package's frames, which
// only add the types.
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
