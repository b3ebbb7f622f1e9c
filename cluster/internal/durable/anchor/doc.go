// Package anchor finds a durable grain that changes a different variable than the one that it has
// passed to Keep, and would thus acknowledge writes that are never stored. That happens if the
// grain replaces its pointer to the state, or if it has passed a copy, as an Init with a value
// receiver does.
//
// An anchor is a pointer in the actor that leads to the kept variable. A survey finds the anchors
// when the grain starts, and each turn only checks that one of them still holds. A variable that is
// a field of the actor itself needs no check at all.
//
// A grain whose anchors all have been replaced is detached, and the new targets of the anchors are
// its substitutes for the state. If it never had an anchor, each of its variables of the state's
// type is a substitute. A turn fails only if it gives a substitute a new value that differs from
// the state. So a faulty grain still starts, and still answers reads from its stored state.
//
// The survey cannot look into a closure, and does not look into a map or a helper with a lock,
// which other goroutines may be changing. A grain with one of these may reach its state in a hidden
// way, so it needs no anchor.
//
// # Known gaps
//
//   - A grain with a hidden way is not checked if it never had an anchor. That includes each actor
//     that is a function.
//   - Of two anchors, either may be a cache. So a grain may replace one of them.
//   - A turn fails, although the state is safe, if it changes a substitute but not the state, and
//     the grain reaches its state only through a global variable, or through a hidden way after
//     its anchors were replaced. A field that keeps pointing to the state avoids that.
package anchor
