package simfs

import (
	"fmt"
	"io/fs"
)

// A Kind is a kind of operation.
type Kind uint8

// Kinds of operations. All but Open, Read and ReadDir change the file system, and the hook of
// [FS.OnOperation] is called for them.
const (
	MkdirAll Kind = iota
	Create
	Write
	Truncate
	Sync
	Rename
	Remove
	SyncDir
	Lock
	Open // for reading, or for reading and writing
	Read
	ReadDir
	kinds
)

var kindNames = [kinds]string{
	"mkdir", "create", "write", "truncate", "sync", "rename", "remove", "syncdir", "lock", "open",
	"read", "readdir",
}

func (k Kind) String() string { return kindNames[k] }

// An Op is an operation on a file system, before or after it happens.
type Op struct {
	Kind Kind
	// Number counts the operations that change the file system, starting at 1. It is 0 for other
	// operations.
	Number int
	// OfKind counts the operations of this kind, starting at 1.
	OfKind int
	// Name is the path with which the file was opened.
	Name string
	// To is the new path in a Rename.
	To string
	// Offset and Length are the range of a Write or a Read. Length is the new length in a Truncate.
	Offset, Length int64
	// Data is the data of a Write. It is valid until the hook returns.
	Data []byte

	// Done reports whether the operation has happened. Written and Err are its result.
	Done    bool
	Written int
	Err     error

	file uint64
}

func (op Op) String() string {
	text := fmt.Sprintf("op %d: %s %d: %s", op.Number, op.Kind, op.OfKind, op.Name)
	switch op.Kind {
	case Rename:
		text += " to " + op.To
	case Write, Read:
		text += fmt.Sprintf(" [%d+%d]", op.Offset, op.Length)
	case Truncate:
		text += fmt.Sprintf(" to %d", op.Length)
	}
	if op.Err != nil {
		text += ": " + op.Err.Error()
	}
	return text
}

// changes reports whether the operation may change something.
func (k Kind) changes() bool { return k < Open }

// A Fault is the failure of an operation.
type Fault struct {
	// Err is the returned error, in an *fs.PathError. A failed sync marks the pages as clean.
	Err error
	// Written is the number of bytes that a failed Write has written.
	Written int
	// FalseSuccess makes a Sync or a SyncDir return nil and do nothing.
	FalseSuccess bool
}

// OnOperation sets a hook that is called before and after each operation that changes the file
// system. The hook may read the file system and make images of it, but must not change it. These
// operations run one at a time, including their hooks. Passing nil removes the hook. Images have no
// hook.
func (f *FS) OnOperation(hook func(Op)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hook = hook
}

// Inject sets a function that is called before each operation, including reads. If the function
// returns a fault, the operation fails with it. The function must not use the file system. Passing
// nil removes the function, and images do not inherit it.
func (f *FS) Inject(inject func(Op) *Fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inject = inject
}

// FailNth returns a function for [FS.Inject] that fails the nth operation of a kind. The count
// starts at 1 when the file system is created.
func FailNth(kind Kind, n int, fault Fault) func(Op) *Fault {
	return func(op Op) *Fault {
		if op.Kind == kind && op.OfKind == n {
			return &fault
		}
		return nil
	}
}

// FailFrom returns a function for [FS.Inject] that fails the nth and all later operations of a
// kind.
func FailFrom(kind Kind, n int, fault Fault) func(Op) *Fault {
	return func(op Op) *Fault {
		if op.Kind == kind && op.OfKind >= n {
			return &fault
		}
		return nil
	}
}

// Operations returns the number of operations of a kind.
func (f *FS) Operations(kind Kind) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counts[kind]
}

// do runs an operation with its hooks and faults. act is called with mu held.
func (f *FS) do(op Op, act func(fault *Fault) (int, error)) (int, error) {
	if op.Kind.changes() {
		f.ops.Lock()
		defer f.ops.Unlock()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[op.Kind]++
	op.OfKind = f.counts[op.Kind]
	hook := f.hook
	if op.Kind.changes() {
		f.number++
		op.Number = f.number
	} else {
		hook = nil
	}
	f.notifyHook(hook, op)
	var fault *Fault
	if f.inject != nil {
		fault = f.inject(op)
	}
	n, err := act(fault)
	op.Done, op.Written, op.Err = true, n, err
	f.notifyHook(hook, op)
	return n, err
}

// notifyHook calls the hook without mu, so that the hook can make images.
func (f *FS) notifyHook(hook func(Op), op Op) {
	if hook == nil {
		return
	}
	f.mu.Unlock()
	defer f.mu.Lock()
	hook(op)
}

// failed returns the error of an operation with a fault.
func (op Op) failed(fault *Fault) error { return op.err(fault.Err) }

func (op Op) err(err error) error {
	return &fs.PathError{Op: op.Kind.String(), Path: op.Name, Err: err}
}
