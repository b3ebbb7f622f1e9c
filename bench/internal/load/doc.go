// Package load sends requests to a [Target], and records their latencies.
//
// By default, each worker sends its next request when the last one is answered. In a fixed load,
// the requests are due at given times, however slow the replies are.
package load
