package value

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc64"
	"io"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/state"
)

// capture returns a point-in-time copy of the current state, for encoding. With the default codec,
// it is quick if most of the state is in Maps.
func (m *Machine) capture() (captured image, err error) {
	failure := m.state.Freeze(func(s any, attach func(codec.Collection)) {
		if m.encoding.own == nil {
			captured, err = m.encoding.settings.Capture(s, m.loadOrigin(), attach)
			return
		}
		own := &ownImage{
			codec: m.encoding.own, stateType: m.stateType, entries: codec.CountEntries(s),
		}
		own.data, err = own.codec.Marshal(s)
		captured = own
	})
	if err = cmp.Or(failure, err); err != nil {
		return nil, err
	}
	return captured, nil
}

// Snapshot implements [raft.Machine].
func (m *Machine) Snapshot() (raft.View, error) {
	captured, err := m.capture()
	return verifiedView{captured}, err
}

// ViewOfNew creates a new state, lets fill populate it, and returns its snapshot. The state of m
// does not change.
func (m *Machine) ViewOfNew(fill func(state any) error) (raft.View, error) {
	filled := m.cfg.Program.NewState()
	if err := fill(filled); err != nil {
		return nil, err
	}
	return (&Machine{definition: m.definition, state: state.New(filled)}).Snapshot()
}

// A verifiedView verifies its image before writing it. If the image would not restore the state,
// the snapshot fails, so that the log is not compacted.
type verifiedView struct{ image }

func (v verifiedView) WriteTo(w io.Writer) (int64, error) {
	if err := v.Verify(w); err != nil {
		return 0, err
	}
	return v.image.WriteTo(w)
}

func (m *Machine) decodeSnapshot(r io.Reader, into any) (codec.Origin, error) {
	origin, err := m.encoding.decodeState(r, into, stored)
	if errors.Is(err, codec.ErrUnknownField) {
		err = fmt.Errorf("%w: %w", hooks.ErrOtherProgram, err)
	}
	return origin, err
}

// Restore implements [raft.Machine]. If the member already serves local reads, they continue on the
// old state during the restore. Otherwise every read waits for the restore anyway, so Restore
// discards the old state first. A member that starts and then receives a snapshot thus needs memory
// for only one state.
func (m *Machine) Restore(r io.Reader) error {
	restored := m.cfg.Program.NewState()
	if m.localIndex.Load() != 0 {
		origin, err := m.decodeSnapshot(r, restored)
		if err == nil {
			m.replace(restored, origin, m.restoring)
		}
		return err
	}
	m.shared.drop()
	m.isHalfRestored = true
	return m.state.Refill(restored, func() error {
		origin, err := m.decodeSnapshot(r, restored)
		if err == nil {
			m.origin.Store(uint32(origin))
			m.lastCommand, m.isHalfRestored = 0, false
			m.isFilled.Store(true)
			m.ring.Skip(m.restoring)
		}
		return err
	})
}

// HashState implements [raft.StateHasher]. With the application's own Codec, a state may contain
// unencoded parts that legitimately differ between members. HashState then hashes only the encoded
// state, and only if the Codec is deterministic.
func (m *Machine) HashState() (sum func() (uint64, error)) {
	sum = func() (uint64, error) { return 0, errors.ErrUnsupported }
	switch {
	case m.encoding.own == nil:
		_ = m.state.Freeze(func(s any, attach func(codec.Collection)) {
			sum = codec.Hash(s, attach)
		})
	case m.cfg.IsDeterministic:
		_ = m.state.Freeze(func(s any, _ func(codec.Collection)) {
			data, err := m.encoding.own.Marshal(s)
			sum = func() (uint64, error) {
				return crc64.Checksum(data, crc64.MakeTable(crc64.ECMA)), err
			}
		})
	}
	return sum
}
