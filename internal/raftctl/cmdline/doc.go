// Package cmdline adds to the parser of raftctl. It reads environment variables as a member does,
// and distinguishes a flag on the command line from a default.
package cmdline
