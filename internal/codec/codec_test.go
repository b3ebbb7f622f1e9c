package codec

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/structpb"
)

// Unknown fields are errors also within a message, because members of two versions would diverge.
func TestUnknownFieldsAreFoundEverywhere(t *testing.T) {
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1)
	within := func(field protowire.Number, message []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), message)
	}
	list := within(6, within(1, unknown)) // a Value with a ListValue with a Value
	for name, command := range map[string][]byte{
		"in the command": unknown, "in a map": within(1, within(2, unknown)), "in a list": within(1, within(2, list)),
	} {
		err := Default{}.Unmarshal(command, new(structpb.Struct))
		if err == nil || !strings.Contains(err.Error(), "field 99 of ") {
			t.Errorf("%s: got %v, want an error that names the field", name, err)
		}
	}
}

// JSON would silently replace invalid UTF-8, and the members would have another value than the caller.
func TestInvalidUTF8IsAnError(t *testing.T) {
	for value, isValid := range map[string]bool{
		"plain": true, "\ufffd": true, `\ufffd`: true, `\\ufffd`: true, "cut \xe2\x82": false, "\\\xff": false,
	} {
		if _, err := (Default{}).Marshal(&value); (err == nil) != isValid {
			t.Errorf("%q: got %v", value, err)
		}
	}
}

// During a rolling upgrade, an older program accepts new fields as long as they are zero.
func TestZeroFieldsOfANewerProgram(t *testing.T) {
	type command struct {
		Name  string
		Parts []struct{ Size int }
	}
	for data, isAccepted := range map[string]bool{
		`{"Name":"a","Note":"","Tags":null,"Limits":{"Max":0},"Parts":[{"Size":1,"Color":""}]}`: true,
		`{"Name":"a","Note":"x"}`:                false,
		`{"Name":"a","Parts":[{"Color":"red"}]}`: false,
		`{"Name":"a","Limits":{"Max":1}}`:        false,
	} {
		var c command
		err := Default{}.Unmarshal([]byte(data), &c)
		if (err == nil) != isAccepted || isAccepted && (c.Name != "a" || c.Parts[0].Size != 1) {
			t.Errorf("%s: got %+v, %v", data, c, err)
		}
	}
}
