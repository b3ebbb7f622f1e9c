package codec

import (
	"reflect"

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/schema"
)

// copyOrScan returns a copy of a state, or else how an encoder keeps the aliases of the state
// itself. It fails like alias.FindSharing.
func copyOrScan(
	p *schema.Plan, v reflect.Value, found func(schema.Collection),
) (*clone.State, alias.Sharing, error) {
	// A copy does not read the entries of a collection, so their extents would be missing.
	if found != nil && len(alias.InnerTargets(p)) > 0 && !alias.HoldsOwners(p) &&
		!p.HoldsCollections() {
		var read clone.Extents
		var s alias.Sharing
		s.AddSlices(p, v, true)
		copied := copyState(p, v, s, found, &read)
		if copied != nil && !read.HasOverlappingTarget() {
			return copied, s, nil
		}
	}
	s, err := alias.FindSharing(p, v, found, restore)
	if err != nil {
		return nil, s, err
	}
	return copyState(p, v, s, found, nil), s, nil
}

// copyState returns a copy of a state, or nil if the state must be encoded at once. s and found are
// the result and the argument of alias.FindSharing. read, if not nil, gets the memory that was
// copied. The caller releases the copy's views.
func copyState(
	p *schema.Plan, v reflect.Value, s alias.Sharing, found func(schema.Collection),
	read *clone.Extents,
) *clone.State {
	if found == nil || len(s.Linked)+len(s.Pinned)+len(s.ByFields) > 0 {
		return nil
	}
	return clone.NewState(p, v, s.Slices, found, read)
}
