package actortest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// Counter is a machine that adds: a command is a number, or empty for 1; the result is the sum so
// far.
type Counter struct{ value uint64 }

// NewCounter returns a [Counter] at zero.
func NewCounter() machine.Machine { return &Counter{} }

func (c *Counter) Apply(command machine.Command) ([]byte, error) {
	add := uint64(1)
	if len(command.Data) == 8 {
		add = binary.BigEndian.Uint64(command.Data)
	}
	c.value += add
	return c.Query(nil)
}

func (c *Counter) Query([]byte) ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, c.value), nil
}

func (c *Counter) Snapshot() (machine.View, error) { return counterView(c.value), nil }

func (c *Counter) Restore(state io.Reader) error {
	return binary.Read(state, binary.BigEndian, &c.value)
}

type counterView uint64

func (v counterView) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(binary.BigEndian.AppendUint64(nil, uint64(v)))
	return int64(n), err
}

func (counterView) Release() {}

// A Journal is a machine that keeps every command, and does what a test has it do. The result of a
// command is how many there are; a query is answered with how many there are, too.
type Journal struct {
	// Padding is how many bytes the state has besides the commands.
	Padding int
	// Empty: the state has no byte at all; only the number of commands is lost.
	Empty bool
	// Called first, if set; what they return is returned.
	OnApply    func(machine.Command) error
	OnQuery    func([]byte) error
	OnSnapshot func() error
	OnWrite    func() error
	OnRestore  func() error
	OnRelease  func()
	// OtherView makes what Snapshot returns in place of its view, if it is set.
	OtherView func() machine.View

	mu       sync.Mutex
	Entries  []machine.Command // guarded by mu
	Views    int               // guarded by mu; not released
	Restored int               // guarded by mu; how often
}

// NewJournal returns an empty [Journal].
func NewJournal() machine.Machine { return &Journal{} }

func (j *Journal) Apply(c machine.Command) ([]byte, error) {
	if j.OnApply != nil {
		if err := j.OnApply(c); err != nil {
			return nil, err
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Entries = append(j.Entries,
		machine.Command{Index: c.Index, Term: c.Term, Data: slices.Clone(c.Data)})
	return j.count(), nil
}

func (j *Journal) Query(payload []byte) ([]byte, error) {
	if j.OnQuery != nil {
		if err := j.OnQuery(payload); err != nil {
			return nil, err
		}
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.count(), nil
}

// count is called with mu held.
func (j *Journal) count() []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(len(j.Entries)))
}

// All returns the commands that were applied.
func (j *Journal) All() []machine.Command {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.Entries)
}

func (j *Journal) Snapshot() (machine.View, error) {
	if j.OnSnapshot != nil {
		if err := j.OnSnapshot(); err != nil {
			return nil, err
		}
	}
	if j.OtherView != nil {
		return j.OtherView(), nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Views++
	return &JournalView{j, slices.Clone(j.Entries)}, nil
}

// JournalView is the snapshot of a [Journal].
type JournalView struct {
	journal *Journal
	entries []machine.Command
}

func (v *JournalView) WriteTo(w io.Writer) (int64, error) {
	if v.journal.OnWrite != nil {
		if err := v.journal.OnWrite(); err != nil {
			return 0, err
		}
	}
	if v.journal.Empty {
		return 0, nil
	}
	b := binary.AppendUvarint(nil, uint64(len(v.entries)))
	for _, e := range v.entries {
		b = binary.AppendUvarint(b, uint64(e.Index))
		b = binary.AppendUvarint(b, uint64(e.Term))
		b = binary.AppendUvarint(b, uint64(len(e.Data)))
		b = append(b, e.Data...)
	}
	if len(b) < v.journal.Padding {
		b = append(b, paddingBetween(len(b), v.journal.Padding)...)
	}
	n, err := w.Write(b)
	return int64(n), err
}

func (v *JournalView) Release() {
	v.journal.mu.Lock()
	v.journal.Views--
	v.journal.mu.Unlock()
	if v.journal.OnRelease != nil {
		v.journal.OnRelease()
	}
}

func (j *Journal) Restore(state io.Reader) error {
	if j.OnRestore != nil {
		if err := j.OnRestore(); err != nil {
			return err
		}
	}
	b, err := io.ReadAll(state)
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Restored++
	j.Entries = nil
	if j.Empty {
		if len(b) != 0 {
			return fmt.Errorf("journal: %d bytes of an empty state", len(b))
		}
		return nil
	}
	size := len(b)
	number := func() uint64 {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			err = errors.New("journal: the state is damaged")
			return 0
		}
		b = b[n:]
		return v
	}
	for range number() {
		index, term := node.Index(number()), node.Term(number())
		length := int(number())
		if err != nil || length > len(b) {
			return errors.Join(err, errors.New("journal: the state is cut off"))
		}
		j.Entries = append(j.Entries,
			machine.Command{Index: index, Term: term, Data: b[:length:length]})
		b = b[length:]
	}
	if !bytes.Equal(b, paddingBetween(size-len(b), size)) {
		return errors.New("journal: the padding is damaged")
	}
	return err
}

// paddingBetween returns the padding between two offsets of a journal's state. It copies a pattern,
// because a loop over megabytes is slow with the race detector.
func paddingBetween(from, to int) []byte {
	if from == to {
		return nil
	}
	return bytes.Repeat(paddingPattern, to/len(paddingPattern)+1)[from:to]
}

var paddingPattern = func() []byte {
	pattern := make([]byte, 1<<16)
	for i := range pattern {
		pattern[i] = byte(i * i >> 8)
	}
	return pattern
}()

// ErrTest is the error of a fault that a test injects.
var ErrTest = errors.New("it broke")
