package schema

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

// HasReferences reports whether a plain copy of a value shares mutable memory with the original.
func HasReferences(t reflect.Type) bool {
	switch kind := t.Kind(); {
	case IsImmutable(t):
		return false
	case kind == reflect.Struct:
		return slices.ContainsFunc(slices.Collect(t.Fields()), func(f reflect.StructField) bool {
			return HasReferences(f.Type)
		})
	case kind == reflect.Array:
		return t.Len() > 0 && HasReferences(t.Elem())
	default:
		return kind > reflect.Complex128 && kind != reflect.String
	}
}

// IsImmutable reports whether a type refers only to memory that never changes. A deep copy shares
// that memory, because its address may have a meaning.
func IsImmutable(t reflect.Type) bool {
	switch t {
	case reflect.TypeFor[time.Time](), reflect.TypeFor[*time.Location](), reflect.TypeFor[error](),
		reflect.TypeFor[reflect.Type]():
		return true
	}
	return t.PkgPath() == "unique" || t.PkgPath() == "weak"
}

// IsFlat reports whether a type consists only of scalars, like an ID or an amount of money, so that
// it contains no lock and no pointer. An unexported pointer is not flat, because its address may
// have a meaning. The exception is the widely used shopspring/decimal, whose pointer refers to
// immutable data.
func IsFlat(t reflect.Type) bool {
	switch kind, path := t.Kind(), t.PkgPath(); {
	case IsImmutable(t), path == "github.com/shopspring/decimal":
		return true
	case strings.HasPrefix(path, "sync") || strings.HasPrefix(path, "internal/"):
		return false
	case kind == reflect.Struct || kind == reflect.Array:
		return !slices.ContainsFunc(Within(t), func(t reflect.Type) bool { return !IsFlat(t) })
	default:
		return IsScalar(kind) && kind != reflect.Uintptr
	}
}

// IsInline reports whether the parts of a value are stored in the value itself.
func IsInline(t reflect.Type) bool {
	return t.Kind() == reflect.Struct || t.Kind() == reflect.Array
}

// CanBeShared reports whether a value may get a label, which records that it occurs in several
// places. A slice gets this kind of label only if the encoder writes references instead of
// repeating values. Otherwise slices have labels of their own.
func (p *Plan) CanBeShared() bool {
	return p.Kind == reflect.Pointer && p.Elem.Type.Size() > 0 || p.Kind == reflect.Map ||
		p.Form == FormCollection || p.Kind == reflect.Slice && p.IsRecursive
}

// IsReference reports whether two values of a type may be the same pointer, map or collection.
func (p *Plan) IsReference() bool {
	return p.CanBeShared() && p.Kind != reflect.Slice && !IsImmutable(p.Type)
}

// IsValuePointer reports whether a type points to a time or a number, which programs share without
// changing it.
func (p *Plan) IsValuePointer() bool {
	return p.Kind == reflect.Pointer && p.Elem.Form != FormMessage &&
		p.Elem.Anatomy().Nature != NatureParts
}

var referenceHolders = NewCache[bool]()

// HoldsReferences reports whether a value may contain a pointer, a map or a collection that can be
// shared.
func (p *Plan) HoldsReferences() bool {
	return referenceHolders.Of(p, func(p *Plan) bool {
		return p.AnyPart(func(p *Plan) bool { return p.IsReference() || p.Kind == reflect.Interface })
	})
}

var collectionHolders = NewCache[bool]()

// HoldsCollections reports whether a value may contain a collection.
func (p *Plan) HoldsCollections() bool {
	return collectionHolders.Of(p, func(p *Plan) bool { return Reaches(p.Type, IsCollection) })
}
