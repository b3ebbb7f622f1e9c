package codec

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"

	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// ErrUnknownField matches the error for data that contains a field which this program does not
// know.
var ErrUnknownField = errors.New("unknown field")

// content is a set of flags that describe a skipped value. If no flag is set, the value is Go's
// zero value.
type content uint8

const (
	hasValue       content = 1 << iota // a nonzero value, or one that a mark declares nonzero
	hasEmptyObject                     // {}, which an older program also writes for a pointer
	hasSet                             // a member whose value is {}, as in a map[K]struct{}
)

// unknown skips the value of an unknown field, whose name was already consumed. It returns an error
// if dropping the value may lose data.
func (d *decoder) unknown(name string) error {
	if err := d.Expect(':'); err != nil {
		return err
	}
	found, err := d.skipChild()
	if err != nil || found&d.rules.rejects == 0 {
		return err
	}
	err = fmt.Errorf("%w %.80q: update all members before a client uses a field, and "+
		"never delete or rename one", ErrUnknownField, name)
	if !d.isTolerant {
		return err
	}
	if d.tolerated == nil {
		d.tolerated = err
	}
	return nil
}

// surplus skips an element beyond the length of a Go array. In a state, a nonzero surplus element
// is an error. In a command it is not, because commands that are already in the log may contain any
// surplus.
func (d *decoder) surplus(index int) error {
	found, err := d.skipChild()
	if err == nil && d.rules.isState && found&d.rules.rejects != 0 {
		return fmt.Errorf("element %d is beyond the array: never shorten one", index)
	}
	return err
}

// raw consumes the next value, and returns its unparsed bytes.
func (d *decoder) raw() ([]byte, error) {
	start := d.Hold()
	_, err := d.skip()
	return d.Held(start), err
}

// checkJSON returns an error unless data is one value of standard JSON.
func checkJSON(data []byte) error {
	d := newDecoder(data, "", proposedRules)
	defer d.release()
	if _, err := d.skip(); err != nil {
		return err
	}
	return d.End()
}

func (d *decoder) skipChild() (found content, err error) {
	if err := d.Push(trail.Step{Index: -1}); err != nil {
		return 0, err
	}
	if d.IsStackFull() {
		found, err = d.skipOnNewStack()
	} else {
		found, err = d.skip()
	}
	if d.Pop(); err != nil {
		return 0, err
	}
	return d.marked(found)
}

func (d *decoder) skipOnNewStack() (found content, err error) {
	err = trail.OnNewStack(func() (err error) {
		found, err = d.skip()
		return err
	})
	return found, err
}

func (d *decoder) skip() (found content, err error) {
	for d.acceptSign(syntax.SignStructure) || d.acceptSign(syntax.SignScalar) ||
		d.acceptSign(syntax.SignPointer) {
		found = hasValue
	}
	var inner content
	isZero := true
	switch d.Peek() {
	case syntax.SignReference:
		if isZero = false; !d.rules.isState {
			return 0, d.Unexpected("a value")
		}
		d.Next++
	case '{':
		inner, err = d.skipContainer('}')
	case '[':
		inner, err = d.skipContainer(']')
	case 'n':
		err = d.Word("null")
	case 'f':
		err = d.Word("false")
	case 't':
		isZero, err = false, d.Word("true")
	case '"':
		var text []byte
		text, err = d.Text()
		isZero = len(text) == 0
	default:
		var text []byte
		if text, err = d.Number(); err == nil {
			f, _ := strconv.ParseFloat(string(text), 64)
			isZero = f == 0
		}
	}
	if !isZero {
		found = hasValue
	}
	return found | inner, err
}

func (d *decoder) skipContainer(end byte) (found content, err error) {
	if d.Next++; len(d.Steps) >= d.DepthMax {
		return 0, d.TooDeep()
	}
	if end == '}' && d.Follows(end) {
		found = hasEmptyObject
	}
	for isFirst := true; ; isFirst = false {
		if more, err := d.More(end, isFirst); !more {
			return found, err
		}
		var name string
		if end == ']' {
			found |= hasValue
		} else if name, err = d.skipKey(); err != nil {
			return 0, err
		}
		isEmpty := d.Peek() == '{' && d.Has(1) && d.Buf[d.Next+1] == '}'
		inner, err := d.skipChild()
		if err != nil {
			return 0, err
		}
		if found |= inner; isEmpty && inner != 0 {
			found |= hasSet
		}
		if name != "" && inner&hasValue != 0 {
			d.skippedNames = append(d.skippedNames, name)
		}
	}
}

// skipKey consumes the name of a member. It returns the name if the decoder collects skippedNames,
// and otherwise "".
func (d *decoder) skipKey() (name string, err error) {
	var text []byte
	if d.acceptSign(syntax.SignStructure) {
		_, err = d.skipChild()
	} else {
		text, err = d.Text()
	}
	if err != nil {
		return "", err
	}
	if d.skippedNames != nil {
		name = string(text)
	}
	return name, d.Expect(':')
}

// computed decodes a type that has MarshalJSON but no unmarshal method, by its fields. MarshalJSON
// may have added JSON members that it computes from the fields. These members do not count as
// unknown fields if marshaling the decoded value produces them again.
func (d *decoder) computed(p *schema.Plan, v reflect.Value) error {
	start := d.Hold()
	d.isTolerant = true
	err := d.structure(p, v)
	data, unknown := d.Held(start), d.tolerated
	if d.isTolerant, d.tolerated = false, nil; err != nil || unknown == nil {
		return err
	}
	var before, after any
	again, err := appendOwn(nil, p, v, false)
	if err != nil || json.Unmarshal(data, &before) != nil || json.Unmarshal(again, &after) != nil ||
		!contains(after, before) {
		return unknown
	}
	return nil
}

// contains reports whether each nonzero value in the JSON document some has a non-null counterpart
// at the same path in the document all. It does not compare the values.
func contains(all, some any) bool {
	switch some := some.(type) {
	case map[string]any:
		fields, _ := all.(map[string]any)
		for name, value := range some {
			if !contains(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		elements, _ := all.([]any)
		for i, value := range some {
			if i >= len(elements) || !contains(elements[i], value) {
				return false
			}
		}
		return true
	}
	return all != nil || some == nil || reflect.ValueOf(some).IsZero()
}
