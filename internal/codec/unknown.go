package codec

import (
	"encoding/json"
	"fmt"
	"reflect"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// unmarshalNewer decodes the JSON of a newer program, and reports whether all fields that this
// program does not know are zero. They have no effect then.
func unmarshalNewer(data []byte, v any) bool {
	var before, after any
	reflect.ValueOf(v).Elem().SetZero()
	if json.Unmarshal(data, v) != nil || json.Unmarshal(data, &before) != nil {
		return false
	}
	again, err := json.Marshal(v)
	return err == nil && json.Unmarshal(again, &after) == nil && contains(after, before)
}

// contains reports whether JSON has all values of another one, except zeros.
func contains(all, some any) bool {
	switch some := some.(type) {
	case map[string]any:
		fields, _ := all.(map[string]any)
		for name, value := range some {
			if !contains(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		elements, _ := all.([]any)
		for i, value := range some {
			if i >= len(elements) || !contains(elements[i], value) {
				return false
			}
		}
		return true
	}
	return all != nil || some == nil || reflect.ValueOf(some).IsZero()
}

// checkFields returns an error if a message, or one within it, has an unknown field.
func checkFields(m protoreflect.Message) (err error) {
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		number, _, _ := protowire.ConsumeTag(unknown)
		return fmt.Errorf("field %d of %s is not known to this program: update all members before "+
			"a client uses the field, and never delete a field", number, m.Descriptor().FullName())
	}
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap():
			if field.MapValue().Message() != nil {
				value.Map().Range(func(_ protoreflect.MapKey, value protoreflect.Value) bool {
					err = checkFields(value.Message())
					return err == nil
				})
			}
		case field.Message() == nil:
		case field.IsList():
			for i := 0; i < value.List().Len() && err == nil; i++ {
				err = checkFields(value.List().Get(i).Message())
			}
		default:
			err = checkFields(value.Message())
		}
		return err == nil
	})
	return err
}
