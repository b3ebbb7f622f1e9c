package store

import "slices"

// Kinds returns the sorted kinds of the grains that have a state or a reminder. It reads only the
// first row of each kind.
func (p *Pending) Kinds() (kinds []string) {
	for _, row := range [...]string{stateRow, reminderRow} {
		for key, _ := p.rows.first(row, ""); key != ""; {
			n, _ := cutName(key[len(row):])
			kinds = append(kinds, n.Kind)
			// The length of an identity follows the kind. No length begins with so many bytes 0xff.
			key, _ = p.rows.first(row, row+string(appendText(nil, n.Kind))+"\xff\xff\xff\xff\xff")
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}
