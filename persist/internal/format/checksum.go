package format

import "hash/crc32"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum is CRC-32C.
func Checksum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// Extend returns the checksum of more data, from the checksum of the data before it.
func Extend(sum uint32, data []byte) uint32 { return crc32.Update(sum, castagnoli, data) }
