package value

import (
	"errors"
	"reflect"
	"testing"
)

type (
	plainCommand     struct{ Need uint32 }
	valueVersioned   plainCommand
	pointerVersioned plainCommand
)

func (c valueVersioned) MinVersion() uint32    { return c.Need }
func (c *pointerVersioned) MinVersion() uint32 { return c.Need }

func TestACheckFindsTheVersionOfACommandOrRejectsIt(t *testing.T) {
	const rejected, sender = 0, 1
	for name, c := range map[string]struct {
		command any
		data    string
		want    uint32
	}{
		"no method":                   {plainCommand{}, `{"Need":2}`, sender},
		"a pointer without a method":  {&plainCommand{}, `{"Need":2}`, sender},
		"a method of the value":       {valueVersioned{}, `{"Need":2}`, 2},
		"a method of the pointer":     {pointerVersioned{}, `{"Need":2}`, 2},
		"a pointer with a method":     {&pointerVersioned{}, `{"Need":2}`, 2},
		"a version that is too high":  {valueVersioned{}, `{"Need":3}`, rejected},
		"a nil pointer":               {&plainCommand{}, `null`, rejected},
		"a nil pointer after a space": {&plainCommand{}, ` null`, rejected},
		"a nil slice":                 {[]int{}, `null`, sender},
		"an unknown field":            {plainCommand{}, `{"Need":2,"New":1}`, rejected},
		"an unknown field with zero":  {plainCommand{}, `{"Need":2,"New":0}`, sender},
		"a number out of range":       {plainCommand{}, `{"Need":4294967296}`, rejected},
	} {
		d := definition{
			cfg: Config{Version: 2}, encoding: EncodingOf(nil),
			commands: newCells(reflect.TypeOf(c.command), nil),
		}
		got, err := d.CheckCommand([]byte(c.data), sender)
		if (err != nil) != (c.want == rejected) || err == nil && got != c.want {
			t.Errorf("%s: got %d, %v, want %d", name, got, err, c.want)
		}
	}
}

// A rejectingCodec decodes nothing.
type rejectingCodec struct{ Codec }

func (rejectingCodec) Unmarshal([]byte, any) error { return errors.ErrUnsupported }

func TestTheProgramsCodecChecksACommandThatIsValidJSON(t *testing.T) {
	d := definition{
		encoding: EncodingOf(rejectingCodec{}),
		commands: newCells(reflect.TypeFor[plainCommand](), nil),
	}
	if _, err := d.CheckCommand([]byte(`{"Need":2}`), 0); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("got %v, want %v", err, errors.ErrUnsupported)
	}
}
