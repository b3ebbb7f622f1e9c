package repotest

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
)

// factsOf returns the facts about a message p.M, whose descriptor has a body in the text format.
func factsOf(t *testing.T, body string) []string {
	t.Helper()
	text := `name: "p.proto" package: "p" message_type {name: "M" ` + body + `}`
	descriptor := new(descriptorpb.FileDescriptorProto)
	if err := prototext.Unmarshal([]byte(text), descriptor); err != nil {
		t.Fatal(err)
	}
	file, err := protodesc.NewFile(descriptor, nil)
	if err != nil {
		t.Fatal(err)
	}
	return protobufFacts(file.Messages(), file.Enums())
}

func TestOnlyTheReservationOfNumberAndNameRetiresAField(t *testing.T) {
	const (
		field      = `field {name: "old" number: 7 type: TYPE_BOOL} `
		renamed    = `field {name: "new" number: 7 type: TYPE_BOOL} `
		renumbered = `field {name: "old" number: 8 type: TYPE_BOOL} `
		retyped    = `field {name: "old" number: 7 type: TYPE_INT32} `
		number     = `reserved_range {start: 7 end: 8} `
		toMax      = `reserved_range {start: 5 end: 536870912} `
		name       = `reserved_name: "old" `
		enum       = `enum_type {name: "E" value {name: "zero" number: 0} `
	)
	for label, c := range map[string]struct {
		released, today string
		isAccepted      bool
	}{
		"unchanged":              {field, field, true},
		"retired":                {field, number + name, true},
		"retired in a range":     {field, toMax + name, true},
		"removed":                {field, "", false},
		"only the number":        {field, number, false},
		"only the name":          {field, name, false},
		"a different number":     {field, name + `reserved_range {start: 6 end: 7}`, false},
		"a different message":    {field, `nested_type {name: "N" ` + number + name + `}`, false},
		"renamed":                {field, renamed + name, false},
		"renumbered":             {field, renumbered + number, false},
		"retyped":                {field, retyped, false},
		"a widened reservation":  {number + name, toMax + name, true},
		"a reused number":        {number + name, renamed + name, false},
		"a reused name":          {number + name, renumbered + number, false},
		"a removed enum value":   {enum + `value {name: "old" number: 7}}`, enum + `}`, false},
		"a removed message type": {`nested_type {name: "old"}`, number + name, false},
	} {
		today := factsOf(t, c.today)
		breaks := slices.DeleteFunc(factsOf(t, c.released), func(fact string) bool {
			return slices.Contains(today, fact) || isRetiredField(fact, today)
		})
		if got := len(breaks) == 0; got != c.isAccepted {
			t.Errorf("%s: got the breaks %q, want accepted to be %t", label, breaks, c.isAccepted)
		}
	}
}
