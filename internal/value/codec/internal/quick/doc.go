// Package quick writes and reads the JSON of common commands, results and elements of states, and
// accesses their fields by offsets.
//
// A write to a group of three encodes or decodes nine times. The codec's general path takes each
// step through package reflect, and records a path for its errors. A common value needs neither: it
// consists of numbers, strings, times, structs, pointers, slices, and maps with string keys.
//
// The codec describes each common type as a [Layout]. A Layout's methods either do exactly what the
// general path does, or decline by returning false. They decline everything that would be an error,
// and everything rare: an unknown field, fields in a different order, an extension of JSON, a very
// large value. The general path then starts from the beginning, so it alone decides what is valid.
//
// The package uses unsafe, but its API is safe: offsets and sizes come from package reflect, and
// each entry point checks the type of its value. The tests are in package codec, where they compare
// both paths.
package quick
