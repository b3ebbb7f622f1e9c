// Package floor has the contenders that are not Raft. They replicate a log with the least possible
// work, and so show the limit that the hardware sets for any library.
package floor
