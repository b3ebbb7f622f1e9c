// Package compare finds out whether a decoded copy equals its original.
//
// A [Differ] compares exported fields and own encodings. It cannot see a field that the methods
// forget, so a fingerprint covers the memory, including unexported fields. Counting the nonzero
// fields would be cheaper, but misses a forgotten field that has a default. A fingerprint is a hash
// and not a walk over both values, because the copy from a Codec is decoded after the state's lock
// was released.
//
// A program exempts a field with the tag raftactor:"cache". It cannot tag the fields of other
// modules' types, whose memory also varies between equal values, as in a decimal. Such a type is
// compared by its own encoding. Without one, the containers and generators of the standard library
// are compared by their content, and other types by their length (secrets.go).
//
// # Known gaps
//
//   - A fingerprint takes a pointer to a zero number of another module for nil, because correct
//     methods replace one by the other.
//   - The checks read unexported fields without the locks of their type. A cache that readers fill
//     under such a lock must be tagged, or a check may race with them.
package compare
