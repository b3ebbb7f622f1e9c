package codec

import (
	"bytes"
	"encoding/json"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"
)

// A type's marshal and unmarshal methods may change a value on purpose: they set a default, round,
// or sort. A type with unexported fields can only be stored through these methods, so a snapshot
// accepts deliberate changes, called edits. It does not accept a loss of data.

// An edit classifies how a round trip has changed the encoding of a value, from harmless to worst.
type edit uint8

const (
	editNone    edit = iota
	editDefault      // a zero was replaced by a value
	editOrder        // the values have a different order
	editChange       // a value was replaced by a different one
	editLoss         // a value was replaced by a zero, or is missing
)

// editOf classifies the difference between a value and its restored copy, by comparing what the
// type's marshal method writes for each.
func editOf(p *plan, original, restored reflect.Value) edit {
	x, errX := appendOwn(nil, p, original, false)
	y, errY := appendOwn(nil, p, restored, false)
	switch {
	case (errX == nil) != (errY == nil):
		return editLoss
	case bytes.Equal(x, y):
		return editNone
	case sumOfContent(x) == sumOfContent(y):
		if p.keepsOrder(original, x) {
			return editOrder
		}
		return editNone
	case !isSameEncoding(p, original, original): // the encoding is not repeatable
		return editNone
	}
	// The encodings differ, so this is at least editDefault. editOfJSON may miss the difference,
	// because it compares large integers as float64.
	return max(editDefault, editOfJSON(x, y))
}

func editOfJSON(x, y []byte) edit {
	var before, after any
	if json.Unmarshal(x, &before) != nil || json.Unmarshal(y, &after) != nil {
		return editLoss
	}
	return editBetween(before, after)
}

// editBetween compares two documents that encoding/json has decoded into an any.
func editBetween(before, after any) (worst edit) {
	switch before := before.(type) {
	case map[string]any:
		fields, _ := after.(map[string]any)
		for name, value := range before {
			worst = max(worst, editBetween(value, fields[name]))
		}
		return worst
	case []any:
		elements, _ := after.([]any)
		if len(elements) < len(before) {
			return editLoss
		}
		x, _ := json.Marshal(before)
		y, _ := json.Marshal(elements)
		for i := 0; i < len(before) && (i > 0 || sumOfContent(x) != sumOfContent(y)); i++ {
			worst = max(worst, editBetween(before[i], elements[i]))
		}
		if worst == editLoss && !countValues(elements).lacksSomeOf(countValues(before)) {
			return editChange // the elements of a set have only moved
		}
		return worst
	}
	switch {
	case isZeroDocument(before) || before == after:
		return editNone
	case isZeroDocument(after):
		return editLoss
	}
	return editChange
}

// valueCounts counts the nonzero scalars in a JSON document, for each field name.
type valueCounts map[string]int

func countValues(document any) valueCounts {
	counts := valueCounts{}
	counts.add("", document)
	return counts
}

func (c valueCounts) add(name string, document any) {
	switch document := document.(type) {
	case map[string]any:
		for name, value := range document {
			c.add(name, value)
		}
	case []any:
		for _, value := range document {
			c.add(name, value)
		}
	default:
		if !isZeroDocument(document) {
			c[name]++
		}
	}
}

func (c valueCounts) lacksSomeOf(other valueCounts) bool {
	for name, count := range other {
		if c[name] < count {
			return true
		}
	}
	return false
}

func (c valueCounts) total() (sum int) {
	for _, count := range c {
		sum += count
	}
	return sum
}

// hasFewerValues reports whether the JSON after contains fewer nonzero values than the JSON before,
// regardless of their positions.
func hasFewerValues(after, before []byte) bool {
	var x, y any
	return json.Unmarshal(before, &x) == nil && json.Unmarshal(after, &y) == nil &&
		countValues(y).total() < countValues(x).total()
}

// droppedName returns a field name that has fewer nonzero values in the JSON document after than in
// the document before, or "". Of several names, it returns the first in sorted order.
func droppedName(before, after []byte) string {
	var x, y any
	if json.Unmarshal(before, &x) != nil || json.Unmarshal(after, &y) != nil {
		return ""
	}
	had, has := countValues(x), countValues(y)
	for _, name := range slices.Sorted(maps.Keys(had)) {
		if has[name] < had[name] {
			return name
		}
	}
	return ""
}

// zeroTime is the text of Go's zero time.
const zeroTime = "0001-01-01T00:00:00Z"

func isZeroDocument(document any) bool {
	return document == nil || document == zeroTime || reflect.ValueOf(document).IsZero()
}

// isEdited reports whether the difference between an exported value and its restored copy is only a
// default, rounding or sorting.
func isEdited(p *plan, original, restored reflect.Value) bool {
	switch {
	case original.IsZero():
		return true
	case p.form == formTime:
		return !pointerTo[time.Time](restored).IsZero()
	case p.kind == reflect.String && p.t.PkgPath() == "k8s.io/apimachinery/pkg/api/resource":
		return true // a Quantity derives its Format from its text, and keeps its amount
	case isFloat(p.kind):
		x, y := original.Float(), restored.Float()
		return math.Abs(x-y) <= max(0.5, math.Abs(x)/1e6)
	case p.kind != reflect.Map && p.kind != reflect.Slice:
		return false
	case original.Len() != restored.Len():
		return original.Len() < restored.Len()
	}
	x, _ := appendOwn(nil, p, original, false)
	y, _ := appendOwn(nil, p, restored, false)
	return !bytes.Equal(x, y) && sumOfContent(x) == sumOfContent(y)
}
