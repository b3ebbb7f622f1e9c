// Package store keeps the data of one partition of durable grains, and is the only package that
// knows its stored form, which FORMAT.md specifies.
//
// The data is an ordered map of rows. A [Table] holds the committed rows, and is the partition's
// state machine. It applies writes without interpreting them, so a change of the grains' code
// changes no command in the log.
//
// The partition's leader works on a [Pending], which shows the table together with the writes that
// are not committed yet. Its methods read and write each kind of row, and collect the writes in
// batches. Each [Batch] becomes one command.
//
// A table can keep its larger states in scratch files instead of memory. That changes no command
// and no snapshot.
//
// All times are nanoseconds since 1970, by the clock of the partition's commands.
package store
