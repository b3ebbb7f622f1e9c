// Package contender defines the interface between the benchmark and the implementations that it
// compares.
//
// A [Contender] starts the replicas of a [Plan], and each [Replica] takes commands and counts them
// in a tally. Each library has a package below this one. To add a contender, write such a package,
// and list it in package lineup.
package contender
