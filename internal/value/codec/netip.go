package codec

import (
	"errors"
	"net/netip"
	"reflect"
	"strconv"
	"strings"

	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/schema"
)

// Two kinds of values in package netip are neither valid nor zero, and their text loses them: a
// port without an address, and a prefix with a length that its address does not allow. The codec
// has its own text for them, ":8080" and "10.0.0.1/". A state has that text in a note.

// invalidPrefixSuffix follows the address of an invalid prefix, which has no length.
const invalidPrefixSuffix = "/"

// netipNotePrefix precedes the text in a note. Release 0.12 skips a note that begins so.
const netipNotePrefix = "="

var errInvalidAddress = errors.New("the value is neither valid nor zero, and would arrive " +
	"changed: check it with IsValid, or use netip.IPv6Unspecified for a port without an address")

// invalidAddressText returns the codec's text of a value, or "" if it needs none.
func invalidAddressText(v reflect.Value) string {
	switch v.Type() {
	case reflect.TypeFor[netip.AddrPort]():
		if a := schema.PointerTo[netip.AddrPort](v); !a.IsValid() && a.Port() != 0 {
			return ":" + strconv.Itoa(int(a.Port()))
		}
	case reflect.TypeFor[netip.Prefix]():
		if p := schema.PointerTo[netip.Prefix](v); !p.IsValid() && p.Addr().IsValid() {
			return p.Addr().String() + invalidPrefixSuffix
		}
	}
	return ""
}

// setInvalidAddress reverses invalidAddressText, and reports whether text is such a text.
func setInvalidAddress(v reflect.Value, text string) bool {
	switch v.Type() {
	case reflect.TypeFor[netip.AddrPort]():
		digits, ok := strings.CutPrefix(text, ":")
		if port, err := strconv.ParseUint(digits, 10, 16); ok && err == nil {
			*schema.PointerTo[netip.AddrPort](v) = netip.AddrPortFrom(netip.Addr{}, uint16(port))
			return true
		}
	case reflect.TypeFor[netip.Prefix]():
		address, ok := strings.CutSuffix(text, invalidPrefixSuffix)
		if a, err := netip.ParseAddr(address); ok && err == nil {
			*schema.PointerTo[netip.Prefix](v) = netip.PrefixFrom(a, -1)
			return true
		}
	}
	return false
}

// invalidAddress encodes a value by its invalidAddressText.
func (e *encoder) invalidAddress(text string) error {
	switch e.nonZeros++; e.mode {
	case modeCommand:
		return errInvalidAddress
	case modeState:
		e.write(`""`)
		e.note(syntax.NoteExact, netipNotePrefix+text)
		return nil
	}
	e.isCorrected = true
	return e.string(text)
}
