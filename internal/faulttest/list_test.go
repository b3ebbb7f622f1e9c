//go:build unix

package faulttest

// groups are the names of the groups. They share the store and the connections of a process.
var groups = [...]string{"red", "blue"}

// A list is the state of a group. Each command appends a unique value, so the final list has the
// order of all commands, and decides the outcomes that were unknown.
type list struct {
	Values []int
	Digest digest
}

// A digest stands for the content of a list.
type digest struct {
	Length int
	Hash   uint32
}

func (d digest) with(value int) digest {
	const fnvPrime = 16777619
	return digest{d.Length + 1, (d.Hash ^ uint32(value)) * fnvPrime}
}

func apply(l *list, value int) (digest, error) {
	l.Values, l.Digest = append(l.Values, value), l.Digest.with(value)
	return l.Digest, nil
}
