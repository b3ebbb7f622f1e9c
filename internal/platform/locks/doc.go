// Package locks provides locks that may be held while waiting for a timer, a disk, a peer or the
// application's code.
//
// A goroutine that waits for a lock of package sync stops the clock of testing/synctest, so that
// the holder would wait for ever. A lock of this package lets the clock advance.
package locks
