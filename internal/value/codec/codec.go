package codec

import (
	"io"
	"reflect"
)

// Default is the default raftactor.Codec. Like all functions of this package, its methods take a
// pointer to the value, or a [*Root].
type Default struct{}

// Marshal writes plain JSON or protobuf. Its bytes never change between releases, because members
// compare the checksums of results.
func (Default) Marshal(v any) ([]byte, error) { return MarshalAfter(nil, v) }

// MarshalAfter is Default.Marshal, but returns a copy of prefix before the encoding.
func MarshalAfter(prefix []byte, v any) ([]byte, error) {
	return Settings{}.marshal(prefix, v, modePlain)
}

// Unmarshal decodes a value at a member. An unknown field is an error unless it is zero, because
// the members would otherwise have different states.
func (Default) Unmarshal(data []byte, v any) error { return unmarshal(data, v, storedRules) }

// Settings are the choices of a program. The functions may be nil, and are called on any goroutine.
type Settings struct {
	Zones Zones
	// OnLocalTime is called for each time that goes into time.Local for lack of a choice.
	OnLocalTime func()
	// IsStrict makes it an error if the methods of a type change a command, or a state that has no
	// other encoding.
	IsStrict bool
	// OnEdit is called for each value of a state for which IsStrict would have been an error.
	OnEdit func(error)
	// KeepsUnknownFields keeps the unknown fields of the messages in a state, as protobuf does.
	KeepsUnknownFields bool

	limit sizeLimit
	// finds gets the unknown fields of structs, gaps the missing ones, and kept writes the unknown
	// ones. Each may be nil.
	finds *KeptFields
	gaps  *gaps
	kept  *keptWriter
}

// MarshalCommand encodes a command. Unlike Default.Marshal, it marks zeros with a meaning, so that
// a program without their fields rejects them.
func (s Settings) MarshalCommand(v any) ([]byte, error) { return s.marshal(nil, v, modeCommand) }

// UnmarshalCommand is Default.Unmarshal for a command of a group with an origin.
func (s Settings) UnmarshalCommand(data []byte, v any, o Origin) error {
	if s.isLocal(o) && isOfRelease03(data) {
		s.Zones = ZonesFixed
	}
	return unmarshal(data, v, s.withZones(storedRules, o))
}

// UnmarshalProposed decodes a command that is not in the log yet. Unlike Default.Unmarshal, which
// must accept all stored commands, it rejects an unknown {} and extended forms.
func UnmarshalProposed(data []byte, v any) error { return unmarshal(data, v, proposedRules) }

// UnmarshalLenient decodes a result or an answer for a client. It skips unknown fields.
func (s Settings) UnmarshalLenient(data []byte, v any) error {
	r := lenientRules
	r.isLocal = s.Zones == ZonesLocal
	return unmarshal(data, v, r)
}

// Decode reads a state into a zero value, and returns the origin of its group. Unless the state is
// one protobuf message, it holds only a small part of the input at a time. With lenient, it skips
// unknown fields.
func (s Settings) Decode(r io.Reader, state any, lenient bool) (Origin, error) {
	p, v, err := rootOf(state)
	if err != nil {
		return OriginOld, err
	}
	d := newDecoder(nil, p.name, s.withZones(stateRules, OriginOld))
	defer d.release()
	d.setReader(r)
	d.linked, d.origin = linkedIn(p), OriginOld
	d.rules.keepsUnknown, d.finds, d.gaps = s.KeepsUnknownFields, s.finds, s.gaps
	switch {
	case lenient:
		d.rules.rejects = 0
	case s.IsStrict:
		d.rules.onDrop = func(err error) error { return err }
	case s.OnEdit != nil:
		d.rules.onDrop = func(err error) error { s.OnEdit(err); return nil }
	}
	err = d.rootValue(p, v)
	return d.origin, err
}

func (s Settings) marshal(prefix []byte, value any, m mode) ([]byte, error) {
	p, v, err := rootOf(value)
	if err != nil {
		return nil, err
	}
	if data, ok := marshalPlainMessage(prefix, p, v, s.limit); ok {
		return data, nil
	}
	if data, ok := s.marshalQuickly(prefix, p, v, m); ok {
		return data, nil
	}
	return s.marshalByPlan(prefix, p, v, m)
}

// marshalByPlan is the general path for a command or a result.
func (s Settings) marshalByPlan(prefix []byte, p *plan, v reflect.Value, m mode) ([]byte, error) {
	e := newEncoder(m, p.name)
	defer e.release()
	e.isStrict, e.limit, e.unmeasured = s.IsStrict, s.limit, typedValue{p, v}
	if err := e.whole(p, v); err != nil {
		return nil, e.wrap("encoding", err)
	}
	if m == modeCommand {
		e.write(s.stampOf(p))
	}
	return append(append(make([]byte, 0, len(prefix)+len(e.buf)), prefix...), e.buf...), nil
}

func unmarshal(data []byte, value any, rules rules) error {
	p, v, err := rootOf(value)
	if err != nil {
		return err
	}
	if unmarshalPlainMessage(data, p, v, rules) || unmarshalQuickly(data, p, v, rules) {
		return nil
	}
	return unmarshalByPlan(data, p, v, rules)
}

// unmarshalByPlan is the general path for a command or a result.
func unmarshalByPlan(data []byte, p *plan, v reflect.Value, rules rules) error {
	d := newDecoder(data, p.name, rules)
	defer d.release()
	return d.rootValue(p, v)
}

// rootValue decodes a whole state, command or result.
func (d *decoder) rootValue(p *plan, v reflect.Value) error {
	if p.asMessage() != nil {
		return d.wrap("decoding", d.wholeMessage(p, v))
	}
	d.readPreamble()
	return d.wrap("decoding", d.whole(p, v))
}

// asMessage returns the plan of the struct that makes a whole value a protobuf message, or nil. The
// struct is a message or embeds one, and the value is that struct or points to it.
func (p *plan) asMessage() *plan {
	if p.kind == reflect.Pointer {
		p = p.elem
	}
	if p.form == formMessage || p.message != nil {
		return p
	}
	return nil
}

// whole encodes a whole state, command or result. A message is protobuf if that has all of it.
func (e *encoder) whole(p *plan, v reflect.Value) error {
	outer := p.asMessage()
	if outer == nil {
		e.write(e.preamble)
		return e.value(p, v)
	}
	if v = reflect.Indirect(v); !v.IsValid() {
		if e.mode == modeState {
			e.buf = append(append(e.buf, signWhole), e.preamble+"null"...)
		}
		return nil
	}
	if m := reflect.Indirect(find(v, outer.message)); e.isOnlyMessage(outer, v, m) {
		if !m.IsValid() {
			return nil
		}
		x, err := marshalMessage(planOf(m.Type()), m, e.mode, e.limit)
		if err != nil || x.Blanks == nil {
			e.buf = append(e.buf, x.Message...)
			return err
		}
	}
	e.buf = append(append(e.buf, signWhole), e.preamble...)
	return e.rescue(outer, v)
}

// isOnlyMessage reports whether a struct has nothing to encode besides m, which is invalid for nil.
func (e *encoder) isOnlyMessage(p *plan, v, m reflect.Value) bool {
	if e.preamble != "" && e.preamble != preambles[OriginOld] { // protobuf has no place for it
		return false
	}
	if p.message != nil && (e.mode == modeHash || e.mode == modeState && !m.IsValid()) {
		return false
	}
	for _, index := range p.message {
		if v = reflect.Indirect(v); !v.IsValid() {
			break
		}
		for _, f := range planOf(v.Type()).parts {
			if f.index[0] != index && !v.Field(f.index[0]).IsZero() {
				return false
			}
		}
		v = fieldOf(v, index)
	}
	return true
}

func (d *decoder) wholeMessage(p *plan, v reflect.Value) error {
	if d.follows(signWhole) {
		d.next++
		d.rules.isExtended = true
		d.readPreamble()
		return d.whole(p, v)
	}
	for d.fill() {
	}
	if d.readErr != nil && d.readErr != io.EOF {
		return d.readErr
	}
	return unmarshalMessage(d.buf, allocated(create(v, p.asMessage().message)), d.rules)
}
