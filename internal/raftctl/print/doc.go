// Package print writes the output of raftctl. A [Printer] separates the result of a command from
// its warnings and progress reports, and escapes invisible characters in both. The functions format
// the phrases that several commands share.
package print
