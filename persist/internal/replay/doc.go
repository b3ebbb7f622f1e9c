// Package replay reads a log: it finds the segments that belong together, verifies their batches in
// order, and distinguishes a torn tail, which a crash leaves, from damage. It changes nothing.
// FORMAT.md in package persist specifies the rules.
package replay
