// Package state guards the state of a value: one writer, concurrent readers, and watchers that
// read again when their part may have changed.
//
// A watcher depends on the keys that it has read in the Maps among the state's fields, and a write
// to one of them wakes it at once. No one knows which other fields it has read. So a change of any
// of those wakes all watchers in a sweep, and sweeps pause in proportion to their cost.
package state
