package codec

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

// A payment sets a default, and accepts the fields of an older program.
type payment struct {
	Cents    int
	Currency string
	Payee    string
	Limit    *int
	Items    []put
	Pair     [2]int
}

func (p *payment) UnmarshalJSON(data []byte) error {
	type plain payment
	all := struct {
		*plain
		Euros       int
		First, Last string
	}{plain: (*plain)(p)}
	err := json.Unmarshal(data, &all)
	p.Cents, p.Payee = p.Cents+100*all.Euros, p.Payee+all.First+all.Last
	p.Currency = cmp.Or(p.Currency, "EUR")
	return err
}

type jsonTranscoder struct{}

func (jsonTranscoder) Marshal(v any) ([]byte, error)      { return json.Marshal(v) }
func (jsonTranscoder) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func TestOnlyANewCommandFailsIfAMethodDropsAPart(t *testing.T) {
	for data, isDropped := range map[string]bool{
		`{"Cents":1,"DryRun":true}`:                   true,
		`{"Items":[{"Key":"a"},{"Colour":"red"}]}`:    true,
		`{"Payee":"a","Options":{"Payee":"b"}}`:       true,
		"{\"Ceiling\":0\t}":                           true,
		`{"Payee":"a","PAYEE":"b"}`:                   true,
		`{"Pair":[1,2,3]}`:                            true,
		`{"Pair":[1,2,1]}`:                            true,
		`{"Cents":1,"DryRun":false,"Tags":null}`:      false,
		`{"Euros":1,"First":"a","Last":"b"}`:          false,
		` { "cents" : 1 , "items" : [ {"key":"a"} ]}`: false,
		"{\"Limit\":0\t,\"Items\":[]\t}":              false,
		"{\"Level\":\"low\"\r\t,\"Options\":{ }}":     false,
		`{"Due":"0001-01-01T00:00:00Z","Fee":"0"}`:    false,
	} {
		var stored payment
		must(t, Default{}.Unmarshal([]byte(data), &stored))
		errMethod := UnmarshalProposed([]byte(data), new(payment))
		errCodec := CheckDropped(jsonTranscoder{}, []byte(data), &stored)
		for _, err := range []error{errMethod, errCodec} {
			if (err != nil) != isDropped || errors.Is(err, ErrUnknownField) != isDropped {
				t.Errorf("%q: got %v, want an error: %t", data, err, isDropped)
			}
		}
	}
}

// A lease adds a field that depends on the clock, and forgets to decode its holder.
type lease struct {
	until  int
	holder string
}

func (l lease) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"until": l.until, "holder": l.holder, "active": l.until > 100})
}

func (l *lease) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &struct{ Until *int }{&l.until})
}

func TestAComputedFieldAndARepetitionInASetAreNoLoss(t *testing.T) {
	type state struct {
		Lease lease
		Tags  []set
	}
	for data, isDropped := range map[string]bool{
		`{"Lease":{"until":5,"active":true}}`:  false,
		`{"Lease":{"until":5,"holder":"ann"}}`: true,
		`{"Lease":{"until":5,"renewed":true}}`: true,
		`{"Tags":[["a","b","a"],["b", "b"]]}`:  false,
	} {
		var stored state
		var remarks Remarks
		_, err := Settings{Remarks: &remarks}.Decode(strings.NewReader(data), &stored, false)
		must(t, err)
		errMethod := remarks.Dropped
		errCodec := CheckDropped(jsonTranscoder{}, []byte(data), &stored)
		if (errMethod != nil) != isDropped || (errCodec != nil) != isDropped {
			t.Errorf("%s: got %v and %v, want errors: %t", data, errMethod, errCodec, isDropped)
		}
	}
}
