// Package childactor contains what the child actors of a member or a client have in common: their
// dispatchers, and the guard that reports a failure to the parent.
package childactor
