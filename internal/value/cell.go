package value

import (
	"reflect"
	"sync"

	"example.com/raftactor/internal/value/codec"
)

// A write encodes or decodes its command and its result nine times in a group of three. The codec
// needs a pointer each time, which would move the value to the heap, and it needs the plan of the
// type. A cell has both ready, and is used again and again.

// A Cell is the place of one command or result. One goroutine owns it, from [Cells.Get] to Release
// or Keep. After an error, it is left to the garbage collector.
type Cell struct {
	// Pointer points to the value.
	Pointer any
	// encoded points to the part of the value that is encoded. root is that for the default codec.
	encoded any
	root    codec.Root
	// isExposed: the program's Codec has had a pointer to the value, and may have kept it.
	isExposed bool
	cells     *Cells
}

// Cells are the unused cells of a type. All values of the process share them, so an idle one holds
// none. They are safe for concurrent use.
type Cells struct {
	valueType reflect.Type
	// encodedPart is nil for results, which are encoded whole.
	encodedPart func(pointer any) any
	// isReusable: a copy of a decoded value does not refer to the original.
	isReusable bool
	// isVersioned: the encoded part may have the method MinVersion.
	isVersioned bool
	unused      sync.Pool
}

// These map a reflect.Type to its *Cells.
var commandCells, resultCells sync.Map

// ResultCells returns the cells for results or answers of a type.
func ResultCells(t reflect.Type) *Cells { return cellsIn(&resultCells, t, nil) }

func cellsIn(all *sync.Map, t reflect.Type, encodedPart func(any) any) *Cells {
	found, ok := all.Load(t)
	if !ok {
		found, _ = all.LoadOrStore(t, newCells(t, encodedPart))
	}
	return found.(*Cells)
}

func newCells(t reflect.Type, encodedPart func(any) any) *Cells {
	all := &Cells{valueType: t, encodedPart: encodedPart, isReusable: !codec.MayReferToItself(t)}
	pointer, versioned := reflect.TypeOf(all.Get().encoded), reflect.TypeFor[versionedCommand]()
	all.isVersioned = pointer.Implements(versioned) || pointer.Elem().Implements(versioned) ||
		pointer.Elem().Kind() == reflect.Interface
	return all
}

// Get returns a cell with the zero value.
func (all *Cells) Get() *Cell {
	c, ok := all.unused.Get().(*Cell)
	if !ok {
		c = &Cell{cells: all}
	}
	if c.Pointer == nil {
		c.Pointer = reflect.New(all.valueType).Interface()
		if c.encoded = c.Pointer; all.encodedPart != nil {
			c.encoded = all.encodedPart(c.Pointer)
		}
	}
	return c
}

// Release ends the use of the cell and of its Pointer. Copies of the value stay valid.
func (c *Cell) Release() {
	if c.isExposed || !c.cells.isReusable {
		c.Keep()
		return
	}
	reflect.ValueOf(c.Pointer).Elem().SetZero()
	c.cells.unused.Put(c)
}

// Keep ends the use of the cell, and leaves its Pointer to the caller.
func (c *Cell) Keep() (pointer any) {
	pointer = c.Pointer
	c.Pointer, c.encoded, c.isExposed = nil, nil, false
	c.root.Clear()
	c.cells.unused.Put(c)
	return pointer
}

// accepts reports whether data is sure to be a valid command without a version of its own. The cell
// keeps its zero value.
func (c *Cell) accepts(e *Encoding, data []byte) bool {
	if e.own != nil || c.cells.isVersioned {
		return false
	}
	c.root.Fill(c.encoded)
	return c.root.Accepts(data)
}

// target returns what the methods of an encoding take for the value.
func (c *Cell) target(e *Encoding) any {
	if e.own != nil {
		c.isExposed = true
		return c.encoded
	}
	c.root.Fill(c.encoded)
	return &c.root
}
