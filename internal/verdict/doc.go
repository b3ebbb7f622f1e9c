// Package verdict decides from the statuses of its members whether a group works. The status page
// and raftctl share it, so that they agree.
package verdict
