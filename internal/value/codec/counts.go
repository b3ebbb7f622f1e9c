package codec

import (
	"encoding/json"
	"reflect"
)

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

// hasDroppedName reports whether some field name has fewer nonzero values in the JSON document
// after than in the document before.
func hasDroppedName(before, after []byte) bool {
	var x, y any
	if json.Unmarshal(before, &x) != nil || json.Unmarshal(after, &y) != nil {
		return false
	}
	has := countValues(y)
	for name, count := range countValues(x) {
		if has[name] < count {
			return true
		}
	}
	return false
}

// zeroTime is the text of Go's zero time.
const zeroTime = "0001-01-01T00:00:00Z"

func isZeroDocument(document any) bool {
	return document == nil || document == zeroTime || reflect.ValueOf(document).IsZero()
}
