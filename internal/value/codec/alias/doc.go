// Package alias finds the memory that the parts of a state share, so that a snapshot can keep it
// shared, or fail.
//
// A state may refer to the values of a Map from a second place, for example to jobs by their ID and
// from a heap. Copy-on-write would make the two places refer to different copies. This kind of Map
// is called linked. It is not frozen, but encoded at once, like a Go map (linked.go). So is a Map
// whose entries a cache can reach (caches.go).
//
// The type alone does not show that two keys of a Map have one pointer, or that a pointer leads to
// a field. If the type allows such aliases, a capture first looks for them (alias.go,
// scan.go). It encodes the entries at once (pinned.go), links their Map, or writes a type
// without its methods, if labels can then keep the alias, and fails otherwise.
//
// Entries that share a slice are pinned, too, unless the slice counts as a constant
// (slicesharing.go).
//
// A state without a Map needs the scan for pointers only if its copy shows overlapping memory
// (clone.Extents).
//
// The scan runs under the state's lock: if it ran beside the commands, one of them could split a
// shared entry before the scan has reached it. To keep that wait short, a member scans only the
// entries that commands have touched since its last scan, and those that shared something then.
//
// # Known gaps
//
//   - A scan visits each entry of a Map whose values contain pointers, maps or slices, while
//     commands wait, if it is the first since a restore. BenchmarkPause in package ordered and
//     BenchmarkSlices in package codec measure this pause.
//   - A later scan misses that a touched entry shares a pointer with an untouched one, if the
//     command got that pointer from a package-level variable. Only a full scan could find it.
//   - The state's type does not show a cache within the value of an interface, so such a cache
//     links no Map.
package alias
