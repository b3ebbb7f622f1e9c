package codec

import (
	"errors"
	"hash/crc32"
	"reflect"
)

// A digest is two checksums with different polynomials. Processors have instructions for both.
type digest struct{ ieee, castagnoli uint32 }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (d *digest) Write(data []byte) (int, error) {
	d.ieee = crc32.Update(d.ieee, crc32.IEEETable, data)
	d.castagnoli = crc32.Update(d.castagnoli, castagnoli, data)
	return len(data), nil
}

func (d *digest) sum() uint64 { return uint64(d.ieee)<<32 | uint64(d.castagnoli) }

// Hash starts hashing a state, which must not change during the call. It hashes everything outside
// the collections, and only freezes the collections. sum then hashes and releases them: call it
// exactly once, on any goroutine. found is as in [Settings.Capture].
//
// The hash is the same in all processes of one program. It ignores the zones of times, whether an
// empty map or slice is nil, and whether a pointer is shared.
func Hash(state any, found func(Collection)) (sum func() (uint64, error)) {
	var all []*frozen
	isFrozen := map[Collection]bool{}
	d, err := hashOutside(state, true, func(e *encoder, p *plan, c Collection) {
		if !isFrozen[c] {
			isFrozen[c], all = true, append(all, e.freeze(p, c, "", found))
		}
		e.write("{...}")
	})
	return func() (uint64, error) {
		for _, f := range all {
			if err == nil {
				err = f.encode(d)
			}
			f.release()
		}
		return d.sum(), err
	}
}

// CountEntries returns the number of entries in the collections of a state. It may count a shared
// collection only once. If the state cannot be encoded, it counts the entries before the error.
func CountEntries(state any) (count int) {
	if hasCollection(reflect.TypeOf(state), map[reflect.Type]bool{}) {
		_, _ = hashOutside(state, false, func(_ *encoder, _ *plan, c Collection) {
			for range c.Entries {
				count++
			}
		})
	}
	return count
}

// hashOutside hashes the part of a state outside its collections, and passes each collection to
// found. If hashesLinked is true, the collections for which copy-on-write is unsafe (see linked.go)
// are hashed at once instead.
func hashOutside(
	state any, hashesLinked bool, found func(*encoder, *plan, Collection),
) (*digest, error) {
	d := new(digest)
	p, v, err := rootOf(state)
	if err != nil {
		return d, err
	}
	e := newEncoder(modeHash, p.t.String())
	defer e.release()
	if hashesLinked {
		e.linked = linkedIn(p)
	} else {
		e.reach = toMethods
	}
	e.postpone = func(p *plan, c Collection) error {
		found(e, p, c)
		return nil
	}
	return d, e.wrap("encoding", errors.Join(e.whole(p, v), e.flushTo(d)))
}
