package result

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"testing"
)

var (
	errHeld     = errors.New("the lock is held")
	errCanceled = errors.New(context.Canceled.Error())
)

// A heldError matches errHeld by its method.
type heldError struct{ owner string }

func (e heldError) Error() string      { return errHeld.Error() + ": " + e.owner }
func (heldError) Is(target error) bool { return target == errHeld }

// A codedError matches any error whose text is its code.
type codedError struct{ code, key string }

func (e codedError) Error() string        { return e.code + ": " + e.key }
func (e codedError) Is(target error) bool { return target.Error() == e.code }

// command is the input of all errors.
var command = []byte(`{"Name":"file already exists"}`)

func matches(err, target error) bool {
	data, detail := Split(EncodeError(err, command))
	return Matches(string(data[1:]), string(detail), target)
}

func TestAnErrorMatchesOnlyWhatItWraps(t *testing.T) {
	many := []error{}
	for i := range 100 {
		many = append(many, fmt.Errorf("item %d: %w", i, fs.ErrInvalid))
	}
	for name, c := range map[string]struct {
		err, target error
		want        bool
	}{
		"itself":              {errHeld, errHeld, true},
		"before other text":   {fmt.Errorf("%w by ann", errHeld), errHeld, true},
		"after a colon":       {fmt.Errorf("ann: %w", errHeld), errHeld, true},
		"joined":              {errors.Join(fs.ErrExist, fmt.Errorf("(%w)", errHeld)), errHeld, true},
		"after many others":   {errors.Join(append(many, errHeld)...), errHeld, true},
		"a method":            {fmt.Errorf("(%w)", heldError{"ann"}), errHeld, true},
		"a method's text":     {heldError{context.Canceled.Error()}, context.Canceled, false},
		"another":             {errHeld, fs.ErrExist, false},
		"between colons":      {fmt.Errorf("a: %v: b", errHeld), errHeld, false},
		"input before a wrap": {fmt.Errorf("%s: %w", errHeld, fs.ErrExist), errHeld, false},
		"input at the end":    {fmt.Errorf("invalid name: %s", errHeld), errHeld, false},
		"input in a field":    {heldError{fs.ErrExist.Error()}, fs.ErrExist, false},
		"a pointer's method":  {&heldError{"ann"}, errHeld, true},
		"a code in a field":   {codedError{errHeld.Error(), "ann"}, errHeld, true},
		"input beside a code": {codedError{"a", fs.ErrExist.Error()}, fs.ErrExist, false},
		"input like its code": {codedError{fs.ErrExist.Error(), fs.ErrExist.Error()}, fs.ErrExist, true},
		"less than a part":    {fmt.Errorf("%v by ann", errHeld), errHeld, false},
		"a part like that":    {fmt.Errorf("job: %v", context.Canceled), context.Canceled, false},
		"its own target":      {errCanceled, errCanceled, true},
		"a context's error":   {fmt.Errorf("job: %w", context.Canceled), context.Canceled, true},
		"the text of that":    {errors.New(context.Canceled.Error()), context.Canceled, false},
		"a nil pointer":       {(*fs.PathError)(nil), errHeld, false},
		"an imitated detail":  {errors.New("x" + sum(errHeld.Error()) + "\x01\x00"), errHeld, false},
		"the text of another": {errors.New(errHeld.Error()), errHeld, true},
	} {
		if got := matches(c.err, c.target); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// Snapshots and checksums contain the result without its detail.
func FuzzTheTextOfAnErrorIsUnchanged(f *testing.F) {
	for _, text := range []string{"", "a: b", "\x00", "12345678\x01\x00"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want := append([]byte{KindError}, text...)
		if got, _ := Split(EncodeError(errors.New(text), nil)); !bytes.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if data, detail := Split([]byte(text)); string(data)+string(detail) != text || len(detail) > 255 {
			t.Errorf("got %q and %q", data, detail)
		}
	})
}

func TestAnErrorFromASnapshotMatchesTheParts(t *testing.T) {
	data, _ := Split(EncodeError(fmt.Errorf("ann: %w", errHeld), nil))
	if !Matches(string(data[1:]), "", errHeld) {
		t.Errorf("got no match of %q for %q", data[1:], errHeld)
	}
}
