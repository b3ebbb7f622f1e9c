// Package workload defines what the benchmark asks of a contender, and the form of the answer.
//
// A [Workload] with its parameters is a [Cell] of the report. A [Job] asks one contender to fill a
// cell, and a [Measurement] is its result. Jobs and measurements travel between processes as JSON,
// and -json stores cells and measurements.
package workload
