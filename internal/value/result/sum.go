package result

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
)

// A member stores these checksums when it stops. If the checksum of any result changes, so must the
// layout of that record: see package replay.

// SumKind returns a checksum of a plain result that only tells a value from an error.
func SumKind(plain []byte) uint32 { return uint32(plain[0]) }

// Sum returns a checksum of a plain result, without the text of an error. It does not allocate.
func Sum(plain []byte) uint32 {
	if plain[0] != KindValue {
		return SumKind(plain)
	}
	return SumValue(plain[1:])
}

// SumValue returns a checksum of an encoded value, which may be any bytes.
//
// The checksum of JSON ignores the order of an object's members, and the members that are zero. It
// is zero for a value that is zero: an empty array, an object with only such members, or a scalar
// that [isZero] accepts. The length of an array and the order of its elements count.
func SumValue(data []byte) uint32 {
	sum, end := sumJSON(data, skipSpace(data, 0), 0)
	if end != len(data) {
		sum = sumBinary(data)
	}
	return uint32(sum ^ sum>>32)
}

const (
	// invalid is the end of a value that is not JSON.
	invalid = -1
	// depthMax limits the stack. A deeper value counts as binary.
	depthMax = 10_000
)

// sumJSON returns the checksum of the value at data[start], and the end of the white space after
// the value. It checks only the structure, not the spelling of scalars.
func sumJSON(data []byte, start, depth int) (sum uint64, end int) {
	if start == len(data) || depth == depthMax {
		return 0, invalid
	}
	var text []byte
	switch data[start] {
	case '{':
		return sumObject(data, start, depth+1)
	case '[':
		return sumArray(data, start, depth+1)
	case '"':
		if sum, end = sumString(data, start); end == invalid {
			return 0, invalid
		}
		text = data[start+1 : end-1]
	default:
		for end = start; end < len(data) && isLiteral[data[end]]; end++ {
			sum = sum*257 + uint64(data[end])
		}
		if end == start {
			return 0, invalid
		}
		text = data[start:end]
	}
	if isZero(text) {
		sum = 0
	}
	return sum, skipSpace(data, end)
}

func sumObject(data []byte, start, depth int) (sum uint64, end int) {
	end = skipSpace(data, start+1)
	for isAt(data, end, '"') {
		var name, value uint64
		name, end = sumString(data, end)
		if end = skipSign(data, skipSpace(data, end), ':'); end == invalid {
			return 0, invalid
		}
		if value, end = sumJSON(data, end, depth); value != 0 {
			sum += mix(name, value)
		}
		if !isAt(data, end, ',') {
			break
		}
		end = skipSpace(data, end+1)
	}
	return sum, skipSign(data, end, '}')
}

func sumArray(data []byte, start, depth int) (sum uint64, end int) {
	end = skipSpace(data, start+1)
	for !isAt(data, end, ']') {
		var value uint64
		value, end = sumJSON(data, end, depth)
		sum = mix(sum, value)
		if !isAt(data, end, ',') {
			break
		}
		end = skipSpace(data, end+1)
	}
	return sum, skipSign(data, end, ']')
}

// sumString returns the checksum and the end of the string at data[start]. It reads eight bytes at
// a time, because every member pays for it with every command (BenchmarkSum).
func sumString(data []byte, start int) (sum uint64, end int) {
	for end = start + 1; end < len(data); {
		word := wordAt(data, end)
		found := findByte(word, '"') | findByte(word, '\\')
		if found == 0 {
			sum, end = mix(sum, word), end+8
			continue
		}
		sum = mix(sum, word&(found^(found-1))) // without the bytes after the first one found
		if end += bits.TrailingZeros64(found)/8 + 1; data[end-1] == '"' {
			return sum, end
		}
		if isAt(data, end, '"') || isAt(data, end, '\\') {
			sum, end = mix(sum, uint64(data[end])), end+1
		}
	}
	return 0, invalid
}

// wordAt returns the eight bytes from data[i] on, with zeros for those after the end.
func wordAt(data []byte, i int) uint64 {
	if len(data)-i >= 8 {
		return binary.LittleEndian.Uint64(data[i:])
	}
	return shortWord(data[i:])
}

func shortWord(data []byte) (word uint64) {
	for i, c := range data {
		word |= uint64(c) << (8 * i)
	}
	return word
}

// findByte returns zero if no byte of word is c. Otherwise the lowest bit of the result is the
// highest bit of the first such byte.
func findByte(word uint64, c byte) uint64 {
	const ones = 0x0101010101010101
	word ^= ones * uint64(c)
	return (word - ones) &^ word & (ones << 7)
}

// isZero reports whether a scalar is null, false, the zero time, or has only zeros and their
// punctuation, like "", 0, "0.00" and the zero UUID. Quotes do not matter, because a field may have
// the option string.
func isZero(text []byte) bool {
	for _, c := range text {
		if c != '0' && c != '.' && c != '-' {
			return string(text) == "null" || string(text) == "false" ||
				string(text) == "0001-01-01T00:00:00Z"
		}
	}
	return true
}

// anyPrefix begins the URL in a protobuf Any.
var anyPrefix = []byte("type.googleapis.com/")

// sumBinary returns the checksum of a value that is not JSON, such as a protobuf message. The
// default encoding sorts the maps of a message. But it cannot sort those within an Any, which
// anypb.New has encoded in a random order. From the first Any on, the order of the bytes is
// therefore ignored.
func sumBinary(data []byte) uint64 {
	ordered, unordered, _ := bytes.Cut(data, anyPrefix)
	sum := uint64(crc32.Checksum(ordered, castagnoli))
	for _, c := range unordered {
		sum += mix(0, uint64(c))
	}
	return sum
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// mix combines two checksums. Their order matters, and two zeros do not give zero.
func mix(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xd6e8feb86659fd93) // arbitrary constants
	return high ^ low
}

// isLiteral contains the bytes of numbers, true, false and null, and isSpace those of white space.
var isLiteral, isSpace = setOf("0123456789+-.eEtruefalsenull"), setOf(" \t\r\n")

func setOf(members string) (set [256]bool) {
	for _, c := range []byte(members) {
		set[c] = true
	}
	return set
}

// isAt reports whether data[i] is c. i may be invalid.
func isAt(data []byte, i int, c byte) bool { return uint(i) < uint(len(data)) && data[i] == c }

// skipSpace returns the end of the white space at data[i]. i may be invalid.
func skipSpace(data []byte, i int) int {
	for uint(i) < uint(len(data)) && isSpace[data[i]] {
		i++
	}
	return i
}

// skipSign returns the end of the white space after data[i], or invalid unless data[i] is sign.
func skipSign(data []byte, i int, sign byte) int {
	if !isAt(data, i, sign) {
		return invalid
	}
	return skipSpace(data, i+1)
}
