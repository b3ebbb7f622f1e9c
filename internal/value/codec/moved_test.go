package codec

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// outcomeOfLoading describes what a program with the type S makes of the state of another one.
func outcomeOfLoading[S, W any](written W) string {
	switch err := errorThroughOlder(&written, func(*S) {}); {
	case errors.Is(err, ErrUnknownField):
		return "refused"
	case err != nil:
		return err.Error()
	}
	return "accepted"
}

func TestAFieldThatHasMovedIsNoticed(t *testing.T) {
	type (
		plain  struct{ Currency string }
		funded struct {
			Currency string
			Credit   int
		}
		optional struct {
			Currency string
			Credit   int `json:",omitempty"`
		}
		tagged struct {
			Currency string
			Credit   int `json:"credit"`
		}
	)
	type with[W any] struct{ Wallet W }
	type beside[W any] struct {
		Credit int
		Wallet W
	}
	flat, nested := beside[plain]{100, plain{"EUR"}}, with[funded]{funded{"EUR", 100}}
	for name, c := range map[string]struct{ got, want string }{
		"into a struct":    {outcomeOfLoading[with[funded]](flat), "refused"},
		"out of a struct":  {outcomeOfLoading[beside[plain]](nested), "refused"},
		"behind a pointer": {outcomeOfLoading[with[*funded]](flat), "refused"},
		"with a new tag":   {outcomeOfLoading[with[tagged]](flat), "refused"},
		"into elements": {
			outcomeOfLoading[with[[]funded]](beside[[]plain]{100, []plain{{}}}), "refused",
		},
		"into a new struct": {
			outcomeOfLoading[with[with[funded]]](beside[struct{}]{Credit: 100}), "refused",
		},
		"out of a removed struct": {
			outcomeOfLoading[beside[struct{}]](with[with[funded]]{nested}), "refused",
		},
		"with omitempty": {outcomeOfLoading[with[optional]](flat), "refused"},
		"behind nil":     {outcomeOfLoading[with[*funded]](beside[*plain]{Credit: 100}), "refused"},
		"with omitempty out of a removed struct": {
			outcomeOfLoading[optional](struct {
				Currency string
				Wallet   funded
			}{"EUR", funded{Credit: 100}}), "refused",
		},
		"under a new name": {
			outcomeOfLoading[with[struct {
				Currency string
				Funds    int
			}]](flat), "refused",
		},
		"a mere rollback": {outcomeOfLoading[with[plain]](flat), "accepted"},
		"a zero":          {outcomeOfLoading[with[funded]](beside[plain]{}), "accepted"},
		"only a namesake": {
			outcomeOfLoading[with[funded]](beside[funded]{100, funded{}}), "accepted",
		},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}
}

func TestANameWithinAnUnknownFieldMayHaveMoved(t *testing.T) {
	type order struct{ Region string }
	type canary[Open, New any] struct {
		Open Open
		New  New
	}
	type next[Open any] struct{ Open Open }
	eu := order{"eu"}
	labels := canary[struct{}, map[string]string]{New: map[string]string{"region": "eu"}}
	for name, c := range map[string]struct{ got, want string }{
		"a key":   {outcomeOfLoading[next[order]](labels), "refused"},
		"a field": {outcomeOfLoading[next[order]](canary[struct{}, order]{New: eu}), "refused"},
		"in a slice": {
			outcomeOfLoading[next[order]](canary[struct{}, []order]{New: []order{eu}}), "refused",
		},
		"beside nil": {outcomeOfLoading[next[*order]](canary[*order, order]{New: eu}), "refused"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}
}

func TestTheErrorForAnUnrelatedFieldOfTheSameNameHasARemedyThatWorks(t *testing.T) {
	type with[A any] struct{ Address A }
	type beside[A any] struct {
		Note    string
		Address A
	}
	type noted struct{ Note string }
	stored := beside[struct{}]{Note: "of a removed feature"}
	err := errorThroughOlder(&stored, func(*with[noted]) {})
	for _, want := range []string{
		"may have moved", "only has the same name", "copy nothing",
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if got := outcomeOfLoading[beside[noted]](stored); got != "accepted" {
		t.Errorf("with the old field declared: got %s, want accepted", got)
	}
}

// wideStruct returns a pointer to a struct with 300 fields and the further ones. Each is 1.
func wideStruct(further ...string) any {
	var names []string
	for i := range 300 {
		names = append(names, fmt.Sprint("F", i))
	}
	var fields []reflect.StructField
	for _, name := range append(names, further...) {
		fields = append(fields, reflect.StructField{Name: name, Type: reflect.TypeFor[int]()})
	}
	wide := reflect.New(reflect.StructOf(fields))
	for i := range fields {
		wide.Elem().Field(i).SetInt(1)
	}
	return wide.Interface()
}

func TestTheLastFieldsOfAWideStructCountLikeTheFirst(t *testing.T) {
	type holder struct{ Credit int }
	moved := reflect.New(reflect.StructOf([]reflect.StructField{
		{Name: "Wallet", Type: reflect.TypeOf(wideStruct("Credit")).Elem()},
	})).Interface()
	encode := func(state any) string {
		data, err := new(KeptFields).Encode(keptSettings, state)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	with := func(object, member string) string {
		return strings.Replace(object, "}", ","+member+"}", 1)
	}
	for name, c := range map[string]struct {
		data string
		into any
		want string
	}{
		"an unknown field": {encode(wideStruct("New")), wideStruct(), "<nil>"},
		"a rename":         {encode(wideStruct("Old")), wideStruct("New"), `renamed to "New"`},
		"a move": {
			with(encode(&holder{1}), `"Wallet":`+encode(wideStruct())), moved, "may have moved",
		},
	} {
		err := new(KeptFields).Decode(keptSettings, []byte(c.data), c.into)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}

	twin, into := with(encode(wideStruct("ID")), `"Id":2`), wideStruct("ID")
	err := new(KeptFields).Decode(keptSettings, []byte(twin), into)
	if got := reflect.ValueOf(into).Elem().FieldByName("ID").Int(); err != nil || got != 1 {
		t.Errorf("got ID %d and %v beside an unknown field Id, want 1", got, err)
	}
}
