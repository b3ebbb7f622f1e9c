// Package carts has one message in each API of generated code, for the tests of the codec.
package carts
