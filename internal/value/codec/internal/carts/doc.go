// Package carts defines one message in each API of generated protobuf code, for the codec's tests.
package carts
