// Package subprocess starts the other processes of the benchmark, and builds their programs.
//
// [Start] runs this program again. The new process reads requests from its standard input, and
// answers on its standard output, with one JSON value each. It ends when its input does, so it does
// not survive its parent.
package subprocess
