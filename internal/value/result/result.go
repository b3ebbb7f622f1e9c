// Package result encodes what an apply function or a query has returned.
//
// The first byte tells a value from an error. A value follows in the encoding of its codec, and an
// error as its text. The text may be followed by a detail, which identifies the errors that it
// wraps, so that errors.Is works for the caller:
//
//	8 bytes each  the start of the SHA-256 of the text of the error, and of each that it wraps
//	1 byte        their number
//	1 byte        0
//
// An error gets no detail if it wraps nothing, and its text contains neither ": " nor a zero byte.
// The only value with a detail is a nil protobuf message, which package value handles.
//
// Older releases do not know the detail, and their clients would show it as a part of the error's
// text. The detail therefore travels in a field of its own. Older members also compare checksums of
// results, and count their bytes for the eviction of sessions. To agree with those members, the
// detail is left out of checksums, byte counts and snapshots.
package result

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strings"
)

// The kinds of results.
const (
	KindValue byte = iota
	KindError
)

const (
	// wrappedMax limits the number of wrapped errors that are visited, and sumsMax the number of
	// hashes in a detail.
	wrappedMax = 1024
	sumsMax    = 31
	sumBytes   = 8
	// partsMax limits the number of parts into which a text is split at colons.
	partsMax = 7
)

// EncodeValue returns the result for an encoded value.
func EncodeValue(value []byte) []byte {
	return append(append(make([]byte, 0, 1+len(value)), KindValue), value...)
}

// EncodeError returns the result for an error, which may be a nil pointer. input is the encoded
// command or query, whose texts the error may quote.
func EncodeError(err error, input []byte) []byte {
	whole := fmt.Append([]byte{KindError}, err)
	text := string(whole[1:])
	all := appendTree(nil, err)
	if len(all) == 1 && !isImitation(err) && !strings.Contains(text, ": ") &&
		!strings.Contains(text, "\x00") {
		return whole
	}
	// Put the errors that wrap nothing first: only sumsMax hashes fit, and callers test for the
	// innermost errors most often.
	slices.SortStableFunc(all, func(a, b error) int { return wraps(a) - wraps(b) })
	var sums []string
	for text := range matchingTexts(all, input) {
		if s := sum(text); !slices.Contains(sums, s) {
			if sums = append(sums, s); len(sums) == sumsMax {
				break
			}
		}
	}
	return append(append(whole, strings.Join(sums, "")...), byte(len(sums)), 0)
}

// matchingTexts yields the texts of the targets that errors.Is would match for the given errors,
// except for imitations of context errors. The targets of a custom Is method are unknown, so for an
// error with that method, it yields the unquoted parts of its text as an approximation.
func matchingTexts(all []error, input []byte) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, err := range all {
			if !isImitation(err) && !yield(fmt.Sprint(err)) {
				return
			}
		}
		for _, err := range all {
			if _, ok := err.(interface{ Is(error) bool }); !ok {
				continue
			}
			for text := range unquotedParts(err, input) {
				if !isImitation(errors.New(text)) && !yield(text) {
					return
				}
			}
		}
	}
}

// unquotedParts yields the parts between colons of an error's text, except those that may come from
// input. A part has another source if the text has it more often than input, or if the zero value
// of the error's type has it, too.
func unquotedParts(err error, input []byte) iter.Seq[string] {
	whole, constant := fmt.Sprint(err), zeroText(err)
	parts := strings.SplitN(whole, ": ", partsMax)
	return func(yield func(string) bool) {
		for length := 1; length < len(parts); length++ {
			for first := range len(parts) - length + 1 {
				text := strings.Join(parts[first:first+length], ": ")
				isUnquoted := hasPart(constant, text) ||
					strings.Count(whole, text) > bytes.Count(input, []byte(text))
				if isUnquoted && !yield(text) {
					return
				}
			}
		}
	}
}

// zeroText returns the text of the zero value of an error's type, or "" if it has none.
func zeroText(err error) string {
	defer func() { _ = recover() }() // the method Error may need its fields
	zero := reflect.Zero(reflect.TypeOf(err))
	if zero.Kind() == reflect.Pointer {
		zero = reflect.New(zero.Type().Elem())
	}
	return zero.Interface().(error).Error()
}

// hasPart reports whether a text contains part between colons, or at its start or its end.
func hasPart(text, part string) bool { return strings.Contains(": "+text+": ", ": "+part+": ") }

// wraps returns 1 for an error that can wrap others, and otherwise 0.
func wraps(err error) int {
	switch err.(type) {
	case interface{ Unwrap() error }, interface{ Unwrap() []error }:
		return 1
	default:
		return 0
	}
}

// appendTree appends an error and all that it wraps.
func appendTree(all []error, err error) (tree []error) {
	if err == nil || len(all) == wrappedMax {
		return all
	}
	tree = append(all, err)
	defer func() { _ = recover() }() // Unwrap of a nil pointer must not stop all members
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		for _, wrapped := range several.Unwrap() {
			tree = appendTree(tree, wrapped)
		}
	}
	return appendTree(tree, errors.Unwrap(err))
}

// isImitation reports whether an error has the text of a context error without being that error. It
// must not match the real error, from which callers conclude that their request has timed out or
// was canceled.
func isImitation(err error) bool {
	text := fmt.Sprint(err)
	return text == context.Canceled.Error() && err != context.Canceled ||
		text == context.DeadlineExceeded.Error() && err != context.DeadlineExceeded
}

// Split returns a result without its detail, and the detail.
func Split(whole []byte) (result, detail []byte) {
	n := len(whole)
	if n < 3 || whole[0] != KindError || whole[n-1] != 0 {
		return whole, nil
	}
	end := n - 2 - int(whole[n-2])*sumBytes
	if end < 1 || whole[n-2] > sumsMax {
		return whole, nil
	}
	return whole[:end:end], whole[end:]
}

// Matches implements errors.Is for a decoded error with this text and detail. It reports whether
// the original error was target, or wrapped it.
//
// An error without a detail has a text without colons, unless it comes from a snapshot, which does
// not store details. Only then are the parts of the text compared, as the best guess at what the
// error has wrapped. Otherwise they would match the input of a caller that the error quotes.
func Matches(text, detail string, target error) bool {
	wanted := target.Error()
	if detail == "" {
		return hasPart(text, wanted)
	}
	// A context error makes callers conclude that their own request has timed out or was canceled,
	// so an error that merely has the same text does not match.
	if text == wanted && target != context.Canceled && target != context.DeadlineExceeded {
		return true
	}
	encoded := sum(wanted)
	for ; len(detail) >= sumBytes; detail = detail[sumBytes:] {
		if detail[:sumBytes] == encoded {
			return true
		}
	}
	return false
}

func sum(text string) string {
	hash := sha256.Sum256([]byte(text))
	return string(hash[:sumBytes])
}
