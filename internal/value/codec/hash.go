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

// Hash starts hashing a state, which must not change during the call. Like [Settings.Capture], it
// leaves as much of the work as possible to sum. Call sum exactly once, on any goroutine. found is
// as in Capture.
//
// The hash is the same in all processes of one program. It ignores the zones of times, whether an
// empty map or slice is nil, and whether a pointer is shared.
func Hash(state any, found func(Collection)) (sum func() (uint64, error)) {
	p, v, err := rootOf(state)
	if err != nil {
		return func() (uint64, error) { return 0, err }
	}
	pinned, ok := canFreeze(p, v, found)
	if !ok {
		// Hash everything before a command can take an entry. Even a brief view would do harm
		// during a snapshot: writers would again get clones of the entries that they have shared
		// since its start.
		hash, err := hashAtOnce(p, v, nil, found)
		return func() (uint64, error) { return hash, err }
	}
	shared := sharing{linked: linkedIn(p), pinned: pinned}
	if copied := copyState(p, v, shared, found, nil); copied != nil {
		return func() (uint64, error) {
			defer copied.views.call()
			return hashAtOnce(p, copied.value, copied.maps, nil)
		}
	}
	return startHash(p, v, nil, func(e *encoder, p *plan, c Collection) (*frozen, error) {
		f := e.freeze(p, c, "", found)
		return f, f.pin(c, pinned[c], f.encodeAlone)
	})
}

// hashAtOnce hashes a state whose collections do not change during the call.
func hashAtOnce(p *plan, v reflect.Value, maps copiedMaps, found func(Collection)) (uint64, error) {
	return startHash(p, v, maps, func(e *encoder, p *plan, c Collection) (*frozen, error) {
		if found != nil {
			found(c)
		}
		return e.unprotected(p, c, ""), nil
	})()
}

func startHash(
	p *plan, v reflect.Value, maps copiedMaps,
	freeze func(*encoder, *plan, Collection) (*frozen, error),
) (sum func() (uint64, error)) {
	var all []*frozen
	isFrozen := map[Collection]bool{}
	d, e := new(digest), newEncoder(modeHash, p.t.String())
	defer e.release()
	e.linked, e.depthMax, e.copiedMaps = linkedIn(p).inHash(), writtenDepthMax, maps
	e.postpone = func(p *plan, c Collection) error {
		if e.write("{...}"); isFrozen[c] {
			return nil
		}
		f, err := freeze(e, p, c)
		isFrozen[c], all = true, append(all, f)
		return err
	}
	err := e.wrap("encoding", errors.Join(e.whole(p, v), e.flushTo(d)))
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
