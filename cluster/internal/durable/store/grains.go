package store

import (
	"iter"
	"strings"
)

// A Name identifies a grain.
type Name struct{ Kind, Identity string }

// Key encodes the grain's name for a row key. No encoded name is a prefix of another.
func (n Name) Key() string { return string(appendText(appendText(nil, n.Kind), n.Identity)) }

// cutName decodes the result of Key at the start of text.
func cutName(text string) (n Name, rest string) {
	kind, rest, _ := cutText(text)
	identity, rest, _ := cutText(rest)
	return Name{kind, identity}, rest
}

// A StateKey identifies the state of a grain. Caching it saves an allocation in each turn.
type StateKey struct{ key string }

// StateKey returns the key of the grain's state.
func (n Name) StateKey() StateKey { return StateKey{stateRow + n.Key()} }

// WriteBytes returns an upper bound for the bytes that a state of this size takes in a batch.
func (k StateKey) WriteBytes(stateBytes int) int {
	return len(k.key) + stateBytes + rowOverheadBytes
}

func isStateKey(key string) bool { return strings.HasPrefix(key, stateRow) }

// State returns the state of a grain, which is empty if the grain has none.
func (p *Pending) State(k StateKey) State {
	if v := p.rows.value(k.key); v.place == nil {
		return State{value: v}
	}
	return p.table.state(k.key) // use the table's place: compaction may have moved the state
}

// StateBytes returns the size of a grain's state, or zero if it has none.
func (p *Pending) StateBytes(k StateKey) int { return p.rows.value(k.key).size() }

// PutState replaces the state of a grain. An empty state deletes it.
func (p *Pending) PutState(k StateKey, state string) { p.put(k.key, state) }

// IsStateCommitted reports whether the latest state of a grain is committed.
func (p *Pending) IsStateCommitted(k StateKey) bool { return p.isCommitted(k.key) }

// HasState reports whether a grain has a committed state.
func (t *Table) HasState(k StateKey) bool { return t.value(k.key).size() > 0 }

// Cursor returns the position in [Pending.Grains] just after the grain. It sorts after the keys of
// the grain's reminders, because their names are UTF-8, which never contains 0xff.
func (n Name) Cursor() []byte { return []byte(n.Key() + "\xff") }

// Grains yields the grains of a kind that have a state or a reminder. It begins at a cursor, which
// is empty for the first grain.
func (p *Pending) Grains(kind string, cursor []byte) iter.Seq[Name] {
	prefix := string(appendText(nil, kind))
	// firstIn returns the first grain at or after cursor that has a row of the given kind.
	firstIn := func(row string, cursor []byte) (Name, bool) {
		key, _ := p.rows.first(row+prefix, row+string(cursor))
		if key == "" {
			return Name{}, false
		}
		n, _ := cutName(key[len(row):])
		return n, true
	}
	return func(yield func(Name) bool) {
		for from := cursor; ; {
			next, ok := firstIn(stateRow, from)
			if n, found := firstIn(reminderRow, from); found && (!ok || n.Key() < next.Key()) {
				next, ok = n, true
			}
			if !ok || !yield(next) {
				return
			}
			from = next.Cursor()
		}
	}
}

// A Deletion records that the reminders of a deleted grain are still to be removed.
type Deletion struct {
	Grain Name
	// Spared names the reminders that the grain has set after its deletion, in the same turn.
	Spared []string
}

// BeginDeletion stores a deletion until EndDeletion.
func (p *Pending) BeginDeletion(d Deletion) {
	value := []byte(nonEmpty)
	for _, reminder := range d.Spared {
		value = appendText(value, reminder)
	}
	p.put(deletedRow+d.Grain.Key(), string(value))
}

// EndDeletion removes the deletion of a grain.
func (p *Pending) EndDeletion(of Name) { p.put(deletedRow+of.Key(), "") }

// FirstDeletion returns a deletion that has not ended, if there is one.
func (p *Pending) FirstDeletion() (d Deletion, ok bool) {
	key, value := p.rows.first(deletedRow, "")
	if key == "" {
		return Deletion{}, false
	}
	d.Grain, _ = cutName(key[len(deletedRow):])
	for name, rest, ok := cutText(value[len(nonEmpty):]); ok; name, rest, ok = cutText(rest) {
		d.Spared = append(d.Spared, name)
	}
	return d, true
}
