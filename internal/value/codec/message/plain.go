package message

import (
	"reflect"
	"strings"

	"example.com/raftactor/internal/value/codec/schema"
)

// A message must be searched for blanks before it is stored (blanks.go), and for unknown fields
// after it was decoded (checkFields). Either search takes longer than protobuf's own work, and
// rarely finds anything. A quicker walk therefore goes first. It builds no path, and reads the
// fields of the generated struct instead of using package protoreflect.

// The walk gives up beyond these limits, which ends it in a cycle, and in a message whose parts are
// shared through very many paths.
const (
	plainDepthMax  = 100
	plainVisitsMax = countedVisitsMin
)

// IsPlain reports whether a message certainly has no blank, no unknown field, no extension
// and no cycle. Protobuf then restores it whole.
func IsPlain(p *schema.Plan, v reflect.Value) bool {
	w := plainWalker{}
	return w.isPlain(shapeOf(p), v, 0)
}

// A messageShape lists the fields of a message, or of the wrapper of a oneof, that the walk reads.
type messageShape struct {
	// isOpaque is true if the struct's fields do not show the content of a message: it does not
	// come from today's generator, or it decodes some fields lazily.
	isOpaque bool
	// extras are the fields in which the runtime keeps unknown fields and extensions.
	extras []int
	parts  []messagePart
}

// A messagePart is a field that is, or may contain, a map or a message.
type messagePart struct {
	index int
	// inner is the plan of the messages in the field. It is nil for a oneof, and for a map of scalars.
	inner *schema.Plan
}

var shapes = schema.NewCache[*messageShape]()

// shapeOf returns the shape of a message.
func shapeOf(p *schema.Plan) *messageShape { return shapes.Of(p, newShape) }

func newShape(p *schema.Plan) *messageShape {
	s := new(messageShape)
	for f := range p.Type.Fields() {
		switch index, t := f.Index[0], f.Type; {
		case f.Name == "unknownFields" || f.Name == "extensionFields":
			s.extras = append(s.extras, index)
		case f.Name == "XXX_lazyUnmarshalInfo":
			s.isOpaque = true
		case schema.MessageFieldName(f) == "":
		case innermost(t).Kind() == reflect.Struct:
			s.parts = append(s.parts, messagePart{index, schema.PlanOf(innermost(t))})
		case t.Kind() == reflect.Map || t.Kind() == reflect.Interface:
			s.parts = append(s.parts, messagePart{index: index})
		}
	}
	s.isOpaque = s.isOpaque || len(s.extras) == 0 && !isOneofWrapper(p.Type)
	return s
}

func isOneofWrapper(t reflect.Type) bool {
	return t.NumField() == 1 && strings.Contains(t.Field(0).Tag.Get("protobuf"), ",oneof")
}

// innermost returns the type behind all pointers, slices and maps.
func innermost(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	return t
}

type plainWalker struct{ visits int }

func (w *plainWalker) isPlain(s *messageShape, v reflect.Value, depth int) bool {
	if w.visits++; s.isOpaque || depth > plainDepthMax || w.visits > plainVisitsMax {
		return false
	}
	for _, index := range s.extras {
		if !v.Field(index).IsNil() {
			return false
		}
	}
	for _, part := range s.parts {
		if field := v.Field(part.index); !field.IsNil() && !w.isPlainPart(part, field, depth+1) {
			return false
		}
	}
	return true
}

// isPlainPart is isPlain for a field, an element or a value of a map.
func (w *plainWalker) isPlainPart(part messagePart, v reflect.Value, depth int) bool {
	switch v.Kind() {
	case reflect.Struct:
		return w.isPlain(shapeOf(part.inner), v, depth)
	case reflect.Pointer:
		return !v.IsNil() && w.isPlainPart(part, v.Elem(), depth)
	case reflect.Interface:
		wrapper := reflect.Indirect(v.Elem())
		return wrapper.Kind() == reflect.Struct &&
			w.isPlain(shapeOf(schema.PlanOf(wrapper.Type())), wrapper, depth)
	case reflect.Slice:
		for i := range v.Len() {
			if !w.isPlainPart(part, v.Index(i), depth) {
				return false
			}
		}
		return true
	}
	if part.inner != nil {
		for iter := v.MapRange(); iter.Next(); {
			if !w.isPlainPart(part, iter.Value(), depth) {
				return false
			}
		}
	}
	return v.Len() > 0
}
