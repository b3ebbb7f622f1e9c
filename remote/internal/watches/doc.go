// Package watches keeps the watches that actors of other systems have on raft actors. An actor
// limits neither its watchers nor its system messages. So a [Table] watches each actor once, in
// place of all others.
package watches
