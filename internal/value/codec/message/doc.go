// Package message handles what protobuf does not restore or compare: empty maps and nil elements
// (blanks.go), nil messages, unknown fields, and the random order within an Any.
package message
