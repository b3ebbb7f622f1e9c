package result

import (
	"encoding/json"
	"hash/crc32"
	"strings"
	"testing"
)

func sumOf(value string) uint32 { return Sum(EncodeValue([]byte(value))) }

func TestEqualValuesHaveEqualSums(t *testing.T) {
	const packed = "\x0a\x15type.googleapis.com/m\x12\x04"
	for name, pair := range map[string][2]string{
		"the order of members": {`{"a":1,"b":{"c":2,"d":3}}`, `{"b":{"d":3,"c":2},"a":1}`},
		"zero scalars":         {`{"a":1}`, `{"b":0,"a":1,"c":"","d":false,"e":null,"f":-0.0}`},
		"zeros in strings":     {`{"a":1}`, `{"a":1,"b":"0.00","c":"false","d":"0000-00"}`},
		"the zero time":        {`{"a":1}`, `{"a":1,"b":"0001-01-01T00:00:00Z"}`},
		"zero containers":      {`{"a":1}`, `{"a":1,"b":[],"c":{},"d":{"e":{"f":0}}}`},
		"within an array":      {`[{"a":1},{}]`, `[{"a":1,"b":0},{"b":0}]`},
		"nil and empty":        {`[null,1]`, `[[],1]`},
		"white space":          {`{"a":[1,2]}`, " {\n\t\"a\" : [ 1 , 2 ] }\r\n"},
		"escapes":              {`{"a":"\"}\\","b":1e+21}`, `{"b":1e+21,"a":"\"}\\"}`},
		"a map in an Any":      {packed + "abcd", packed + "cdab"},
	} {
		if a, b := sumOf(pair[0]), sumOf(pair[1]); a != b {
			t.Errorf("%s: got %x and %x, want equal sums", name, a, b)
		}
	}
	if a, b := Sum([]byte("\x01one")), Sum([]byte("\x01two")); a != b {
		t.Errorf("got %x and %x for two errors, want equal sums", a, b)
	}
}

func TestDifferentValuesHaveDifferentSums(t *testing.T) {
	long, deep := strings.Repeat("x", 100), strings.Repeat("[", 2*depthMax)
	seen := map[uint32]string{Sum([]byte{KindError}): "an error"}
	for _, value := range []string{
		`0`, `1`, `-1`, `10`, `0.1`, `true`, `"a"`, `"ab"`, `"ba"`, `"0001-01-01T00:00:01Z"`,
		`"` + long + `a"`, `"` + long + `b"`,
		`[0]`, `[0,0]`, `[1]`, `[1,0]`, `[0,1]`, `[1,2]`, `[2,1]`, `[[1],2]`, `[1,[2]]`, `[[1,2]]`,
		`{"a":1}`, `{"b":1}`, `{"a":1,"b":1}`, `{"a":1,"b":2}`, `{"a":2,"b":1}`, `{"a":[0]}`,
		`{"a":{"b":1}}`, `{"b":{"a":1}}`, `{"a":{"c":1},"b":{"c":2}}`, `{"a":{"c":2},"b":{"c":1}}`,
		`{"a":1`, `{"a"`, `{"a`, `{"a":`, `[1,`, `"a\"`, `1 2`, `{"a":1}x`, deep + "1", deep + "2",
		"\x08\x01\x10\x02", "\x08\x02\x10\x01", "type.googleapis.com/a", "type.googleapis.com/b",
	} {
		sum := sumOf(value)
		if other, ok := seen[sum]; ok {
			t.Errorf("got one sum for %.40q and %.40q", other, value)
		}
		seen[sum] = value
	}
}

const (
	smallObject  = `{"Balance":4711,"Owner":"ann"}`
	nestedObject = `{"ID":1234567,"Owner":"ann","At":"2027-01-10T11:45:04Z","Paid":false,` +
		`"Lines":[{"Name":"tea","Count":2,"Price":4.99},{"Name":"rum","Count":1,"Price":24.5},` +
		`{"Name":"salt","Count":12,"Price":0.79}]}`
)

// A member compares these sums with those that an earlier run has stored.
func TestSumsNeverChange(t *testing.T) {
	for value, want := range map[string]uint32{
		"4711": 0x34d43bcd, nestedObject: 0x1e66aa59, "\x08\x01type.googleapis.com/m": 0x43342081,
	} {
		if got := sumOf(value); got != want {
			t.Errorf("%.20q: got %#x, want %#x", value, got, want)
		}
	}
}

func TestSumDoesNotAllocate(t *testing.T) {
	for _, value := range []string{nestedObject, `"` + strings.Repeat("x", 100) + `"`, "\x08\x01"} {
		plain := EncodeValue([]byte(value))
		if got := testing.AllocsPerRun(10, func() { Sum(plain) }); got != 0 {
			t.Errorf("%.20q: got %v allocations, want 0", value, got)
		}
	}
}

func FuzzSumReadsAllJSON(f *testing.F) {
	for _, seed := range []string{nestedObject, `["\\","\"",-1E+2, true ]`, `{"a":`, `"`, ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, end := sumJSON(data, skipSpace(data, 0), 0)
		if json.Valid(data) && len(data) < depthMax && end != len(data) {
			t.Errorf("got the end %d, want %d", end, len(data))
		}
	})
}

// BenchmarkSum has a CRC of the bytes as its baseline.
func BenchmarkSum(b *testing.B) {
	for name, value := range map[string]string{
		"number": "4711", "small": smallObject, "nested": nestedObject,
		"text": `"` + strings.Repeat("x", 1000) + `"`, "message": "\x08\xe7\x24\x12\x03ann",
	} {
		plain := EncodeValue([]byte(value))
		b.Run(name+"/values", func(b *testing.B) {
			for b.Loop() {
				Sum(plain)
			}
		})
		b.Run(name+"/crc", func(b *testing.B) {
			for b.Loop() {
				crc32.Checksum(plain, castagnoli)
			}
		})
	}
}
