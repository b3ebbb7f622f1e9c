// Package state guards the state of a value: one writer, concurrent readers, and watchers that
// read again when their part may have changed.
//
// A watcher depends on the keys that it has read in the Maps among the state's fields, and a write
// to one of those keys wakes it at once. Reads of other fields cannot be tracked. A change of any
// other field therefore wakes all watchers, which is called a sweep. To bound the cost, the next
// sweep waits for a multiple of the time that the watchers' reads take.
package state
