package node

import (
	"encoding/binary"
	"fmt"
	"math"
)

// configurationVersion is the first byte of an encoded configuration. A reader that does not know
// the version rejects the entry.
const configurationVersion = 2

// Encode returns the data of a configuration entry: the version (1 byte), the group id (8 bytes,
// big-endian), and the number of members. Each member follows as its id, suffrage (1 byte),
// incarnation, system and address. Numbers are unsigned varints of the shortest form. A string is
// prefixed with its length. The field Version comes last, and is omitted if it is zero. Equal
// configurations have equal encodings.
func (c Configuration) Encode() []byte {
	data := binary.BigEndian.AppendUint64([]byte{configurationVersion}, uint64(c.Group))
	data = binary.AppendUvarint(data, uint64(len(c.Members)))
	for _, m := range c.Members {
		data = binary.AppendUvarint(data, uint64(m.ID))
		data = append(data, byte(m.Suffrage))
		data = binary.AppendUvarint(data, uint64(m.Incarnation))
		data = binary.AppendUvarint(data, uint64(len(m.System)))
		data = append(data, m.System...)
		data = binary.AppendUvarint(data, uint64(len(m.Address)))
		data = append(data, m.Address...)
	}
	if c.Version != 0 {
		data = binary.AppendUvarint(data, uint64(c.Version))
	}
	return data
}

// DecodeConfiguration decodes and validates the result of [Configuration.Encode]. Its allocations
// are bounded by the length of data.
func DecodeConfiguration(data []byte) (Configuration, error) {
	c := Configuration{}
	if len(data) < 9 || data[0] != configurationVersion {
		return c, fmt.Errorf("node: configuration of %d bytes has version %x, want %d",
			len(data), data[:min(len(data), 1)], configurationVersion)
	}
	c.Group = GroupID(binary.BigEndian.Uint64(data[1:]))
	d := configurationDecoder{data: data[9:]}
	for range min(d.uvarint(), membersMax+1) {
		c.Members = append(c.Members, Member{
			ID:          ID(d.uvarint()),
			Suffrage:    Suffrage(min(d.uvarint(), math.MaxUint8)),
			Incarnation: Incarnation(d.uvarint()),
			System:      d.string(),
			Address:     d.string(),
		})
		if d.short {
			break
		}
	}
	if len(d.data) > 0 {
		version := d.uvarint()
		c.Version, d.short = uint32(version), d.short || version == 0 || version > math.MaxUint32
	}
	if d.short || len(d.data) != 0 {
		return c, fmt.Errorf("node: configuration of %d bytes is corrupted", len(data))
	}
	if err := c.Validate(); err != nil {
		return c, fmt.Errorf("node: invalid configuration: %w", err)
	}
	return c, nil
}

// configurationDecoder reads fields from data. If data is too short, it returns zeros.
type configurationDecoder struct {
	data  []byte
	short bool
}

func (d *configurationDecoder) uvarint() uint64 {
	value, n := binary.Uvarint(d.data)
	if n <= 0 || (n > 1 && d.data[n-1] == 0) { // not the shortest form
		d.short = true
		return 0
	}
	d.data = d.data[n:]
	return value
}

func (d *configurationDecoder) string() string {
	count := d.uvarint()
	if count > uint64(len(d.data)) {
		d.short = true
		return ""
	}
	s := string(d.data[:count])
	d.data = d.data[count:]
	return s
}
