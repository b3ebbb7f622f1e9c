// Package codec is the default encoding of states, commands and results: protobuf for messages, and
// JSON for other values. docs/encoding.md specifies the format.
//
// The package has its own encoder and decoder. They write and read ordinary values as encoding/json
// of Go 1.26 does, whichever Go builds them. Unlike that package, they stream, name the path of a
// value in errors, and have extended forms for the parts of a state that JSON loses.
//
// A plan describes a type, once. The encoder, the decoder and the differ follow a plan through a
// value, and each keeps a trail, which has the path and guards the stack. Every reflect.Value in
// this package is addressable.
package codec
