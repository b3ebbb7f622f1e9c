package codec

import (
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"
)

func TestOnlyMethodsMakeAValueReferToItself(t *testing.T) {
	for typ, want := range map[reflect.Type]bool{
		reflect.TypeFor[put]():                     false,
		reflect.TypeFor[link]():                    false,
		reflect.TypeFor[time.Time]():               false,
		reflect.TypeFor[date]():                    false,
		reflect.TypeFor[folded]():                  false,
		reflect.TypeFor[*wrapperspb.StringValue](): false,
		reflect.TypeFor[*family]():                 false,
		reflect.TypeFor[[]family]():                false,
		reflect.TypeFor[family]():                  true,
		reflect.TypeFor[struct{ F [1]family }]():   true,
		reflect.TypeFor[table[string, int]]():      true,
	} {
		if got := MayReferToItself(typ); got != want {
			t.Errorf("%v: got %v, want %v", typ, got, want)
		}
	}
}
