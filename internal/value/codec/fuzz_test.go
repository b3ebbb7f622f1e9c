package codec

import (
	"bytes"
	"encoding/json"
	"math/big"
	"strings"
	"testing"
	"testing/iotest"

	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A mixture has the types that encoding/json also decodes.
type mixture struct {
	derived
	S     string
	Q     *int8  `json:"q,string"`
	QS    string `json:"qs,string"`
	F     float64
	B     []byte
	A     [2]bool
	L     []*mixture
	M     map[int8]uint
	K     map[folded]json.Number
	R     json.RawMessage
	Order order
}

// FuzzDecodeLikeEncodingJSON checks that every stored command keeps its effect.
func FuzzDecodeLikeEncodingJSON(f *testing.F) {
	for _, seed := range []string{
		`{"id":1,"depth":-2,"RATIO":"1e3","s":"\ud83d\ude00\ud83d\n\/","q":"007","qs":"\"a\""}`,
		`{"F":-0.5e-3,"B":"AQ==","B":[1],"A":[true,null,3],"L":[null,{"S":"a"}],"L":[{},{}]}`,
		`{"M":{"+1":2},"K":{"A":"1","b":2},"R": [ {} ] }`,
		`{"Order":{"Total":1},"x":{"y":[0]},"q":"null"}`,
		"{\"\u017f\":\"\xff\"}",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, want := checkJSON(data) == nil, json.Valid(data); got != want {
			t.Fatalf("got valid %v, want %v", got, want)
		}
		compareDecoding(t, data, new(mixture))
	})
}

// FuzzDecodeState checks that the pieces of a stream do not matter, and that the state survives.
func FuzzDecodeState(f *testing.F) {
	type state struct {
		Mixture mixture
		Table   table[string, **float32]
		Phases  map[phase]secret
		Times   []date
		Float   *big.Float
		Message *wrapperspb.StringValue
		Struct  *structpb.Struct
	}
	for _, seed := range []string{
		`{"Table":{!#"/w==":&null,"a":#"NaN"},"Phases":{!!0:!"a"},"Float":"0.5"}`,
		`{"Times":[!{"Time":!{"Seconds":1,"Zone":"A","Offset":1}},"2026-01-01T00:00:00+01:00"]}`,
		strings.ReplaceAll(`{"Mixture":{"L":[{"S":"a"}@,{"S":"a"}@],"M":{}@}}`, "@", "\n\r\n  \t\t   \t\n"),
		strings.ReplaceAll("\r\t"+`{"Mixture":{"L":[{"S":"a"}@,*@]}}`, "@", "\n\r\n  \t\t   \t\n"),
		`{"Message":"CgFh","Struct":!{"Message":"","Blanks":[".Fields"]},"Mixture":{"R":!null}}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var whole, pieces state
		errWhole := decode(bytes.NewReader(data), &whole, false)
		errPieces := decode(iotest.OneByteReader(bytes.NewReader(data)), &pieces, false)
		if (errWhole == nil) != (errPieces == nil) {
			t.Fatalf("got %v at once, and %v in pieces", errWhole, errPieces)
		}
		// Package big takes minutes for a huge exponent, and trusts its binary form.
		if whole.Float, pieces.Float = nil, nil; errWhole != nil {
			return
		}
		if path := Diff(restored(t, &whole), &pieces); path != "" {
			t.Fatalf("%s depends on the pieces", path)
		}
	})
}
