package show

import (
	"slices"
	"strconv"
)

// labelPaths remembers where a [shower] has seen the values with labels, so that it can spell a
// reference as a path. A label follows its value, which is already written then.
//
// Most states with labels contain no reference, and a state may have millions of labels. So
// labelPaths keeps only those that were recently seen or referred to.
type labelPaths struct {
	// levels is the path of the current value.
	levels []level
	// recent becomes older when it takes generationBytesMax. bytes estimates its size.
	recent, older map[string]*jsonPath
	bytes         int
}

const (
	generationBytesMax = 8 << 20
	// overheadBytes is about the size of a step or of a label in a map, without its text.
	overheadBytes = 48
)

// A level is a step into an object or an array.
type level struct {
	// name is a JSON string. It is empty in an array.
	name  []byte
	index int
	// path is nil until a label needs it.
	path *jsonPath
}

// A jsonPath is given by its last step, as JSON, and shares the other steps. nil is the whole
// state.
type jsonPath struct {
	parent *jsonPath
	step   string
}

func (p *labelPaths) depth() int { return len(p.levels) }

// enter adds a level, and reuses the memory of an earlier one.
func (p *labelPaths) enter() { p.levels = slices.Grow(p.levels, 1)[:len(p.levels)+1] }

func (p *labelPaths) leave() { p.levels = p.levels[:len(p.levels)-1] }

func (p *labelPaths) setName(name []byte) {
	l := &p.levels[len(p.levels)-1]
	l.name, l.path = append(l.name[:0], name...), nil
}

func (p *labelPaths) setIndex(index int) {
	l := &p.levels[len(p.levels)-1]
	l.name, l.index, l.path = l.name[:0], index, nil
}

// record records that the current value has a label.
func (p *labelPaths) record(label string) { p.keep(label, p.pathAt(len(p.levels))) }

// pathAt returns the path of the first levels.
func (p *labelPaths) pathAt(depth int) *jsonPath {
	if depth == 0 {
		return nil
	}
	l := &p.levels[depth-1]
	if l.path == nil {
		l.path = &jsonPath{p.pathAt(depth - 1), string(l.name)}
		if len(l.name) == 0 {
			l.path.step = strconv.Itoa(l.index)
		}
		p.bytes += overheadBytes + len(l.path.step)
	}
	return l.path
}

func (p *labelPaths) keep(label string, at *jsonPath) {
	if p.recent == nil || p.bytes > generationBytesMax {
		p.recent, p.older, p.bytes = map[string]*jsonPath{}, p.recent, 0
	}
	p.recent[label] = at
	p.bytes += overheadBytes + len(label)
}

func (p *labelPaths) find(label string) (at *jsonPath, ok bool) {
	if at, ok = p.recent[label]; ok {
		return at, true
	}
	if at, ok = p.older[label]; ok {
		p.keep(label, at)
	}
	return at, ok
}

// appendPath appends the path of a label as an array of names and indices, or null.
func (p *labelPaths) appendPath(b []byte, label string) []byte {
	at, ok := p.find(label)
	if !ok {
		return append(b, "null"...)
	}
	return append(at.appendSteps(append(b, '[')), ']')
}

func (at *jsonPath) appendSteps(b []byte) []byte {
	if at == nil {
		return b
	}
	if at.parent != nil {
		b = append(at.parent.appendSteps(b), ',')
	}
	return append(b, at.step...)
}
