// Package watches keeps the watches that actors of other systems have on raft actors. An actor
// limits neither the number of its watchers nor its queue of system messages. So a [Table] watches
// each actor once, on behalf of all remote watchers.
package watches
