package value

import (
	"cmp"
	"fmt"
	"io"
	"reflect"
	"sync/atomic"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
)

// A flaw is a loss that release 0.12 did not notice: see [codec.Image.Flaw]. It fails the snapshots
// of a new state, whose log still has all the data. A state that 0.12 may have stored must keep its
// snapshots and backups, so its flaw is only a problem in the status.
//
// A state is new if its group is recent, until the member restores a snapshot. From then on, the
// snapshot decides: it has a mark if the member that wrote it refused flaws.

// flaws contains what a state machine knows about the flaws of its state. It is safe for concurrent
// use.
type flaws struct {
	// isRestoredStrict is nil until a snapshot was restored, and then reports whether it had the
	// mark.
	isRestoredStrict atomic.Pointer[bool]
	// last is the flaw of the last snapshot, or of its trial.
	last atomic.Pointer[error]
	// splitNote is set once a snapshot has separated slices: see [codec.Image.SplitSlices].
	splitNote atomic.Pointer[string]
}

// notes is Notes of hooks.Machine.
func (f *flaws) notes() []string {
	if note := f.splitNote.Load(); note != nil {
		return []string{*note}
	}
	return nil
}

// refusesFlaws reports whether the state is new.
func (m *Machine) refusesFlaws() bool {
	if isStrict := m.flaws.isRestoredStrict.Load(); isStrict != nil {
		return *isStrict
	}
	h := m.history.Load()
	return h != nil && (*h).IsRecentGroup()
}

// flawReporter returns the function for hooks.Machine.Flaw.
func (m *Machine) flawReporter() func() error {
	if m.encoding.own != nil {
		return nil
	}
	ofType := schema.TypeFlaw(reflect.TypeOf(m.cfg.Program.NewState()).Elem(), "state")
	return func() error { return cmp.Or(ofType, *cmp.Or(m.flaws.last.Load(), new(error))) }
}

// An inspectedImage is the image of a snapshot in the default encoding. It records its flaw, and
// fails for it if isStrict is true.
type inspectedImage struct {
	*codec.Image
	flaws    *flaws
	isStrict bool
}

func (i inspectedImage) WriteTo(w io.Writer) (int64, error) {
	written, err := i.Image.WriteTo(w)
	if err != nil {
		return written, err
	}
	if t := i.SplitSlices(); t != nil {
		i.flaws.splitNote.Store(new(fmt.Sprintf("so many entries of Maps share a %v that snapshots "+
			"give each entry its own copy: never change such a slice in place, or store it in one "+
			"entry, and its key in the others", t)))
	}
	flaw := i.Flaw()
	if i.isStrict {
		return written, flaw
	}
	i.flaws.last.Store(&flaw)
	return written, nil
}
