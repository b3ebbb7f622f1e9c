package codec

import (
	"errors"
	"reflect"

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Hash starts hashing a state, which must not change during the call. Like [Settings.Capture], it
// leaves as much of the work as possible to sum. Call sum exactly once, on any goroutine. found is
// as in Capture.
//
// The hash is the same in all processes of one program. It ignores the zones of times, whether an
// empty map or slice is nil, and whether a pointer is shared.
func Hash(state any, found func(schema.Collection)) (sum func() (uint64, error)) {
	p, v, err := rootOf(state)
	if err != nil {
		return func() (uint64, error) { return 0, err }
	}
	pinned, ok := alias.CanFreeze(p, v, found, restore)
	if !ok {
		// Hash everything before a command can take an entry. Even a brief view would do harm
		// during a snapshot: writers would again get clones of the entries that they have shared
		// since its start.
		hash, err := hashAtOnce(p, v, nil, found)
		return func() (uint64, error) { return hash, err }
	}
	shared := alias.Sharing{Linked: alias.LinkedIn(p), Pinned: pinned}
	if copied := copyState(p, v, shared, found, nil); copied != nil {
		return func() (uint64, error) {
			defer copied.Views.Call()
			return hashAtOnce(p, copied.Value, copied.Maps, nil)
		}
	}
	return startHash(p, v, nil, func(
		e *encoder, p *schema.Plan, c schema.Collection,
	) (*frozen, error) {
		f := e.freeze(p, c, "", found)
		return f, f.pin(c, pinned[c], f.encodeAlone)
	})
}

// hashAtOnce hashes a state whose collections do not change during the call.
func hashAtOnce(
	p *schema.Plan, v reflect.Value, maps clone.Maps, found func(schema.Collection),
) (uint64, error) {
	return startHash(p, v, maps, func(
		e *encoder, p *schema.Plan, c schema.Collection,
	) (*frozen, error) {
		if found != nil {
			found(c)
		}
		return e.unprotected(p, c, ""), nil
	})()
}

func startHash(
	p *schema.Plan, v reflect.Value, maps clone.Maps,
	freeze func(*encoder, *schema.Plan, schema.Collection) (*frozen, error),
) (sum func() (uint64, error)) {
	var all []*frozen
	isFrozen := map[schema.Collection]bool{}
	d, e := new(digest.Digest), newEncoder(modeHash, p.Type.String())
	defer e.release()
	e.linked, e.DepthMax, e.copiedMaps = alias.LinkedIn(p).InHash(), trail.WrittenDepthMax, maps
	e.postpone = func(p *schema.Plan, c schema.Collection) error {
		if e.write("{...}"); isFrozen[c] {
			return nil
		}
		f, err := freeze(e, p, c)
		isFrozen[c], all = true, append(all, f)
		return err
	}
	err := e.Wrap("encoding", errors.Join(e.whole(p, v), e.flushTo(d)))
	return func() (uint64, error) {
		for _, f := range all {
			if err == nil {
				err = f.encode(d)
			}
			f.release()
		}
		return d.Sum(), err
	}
}
