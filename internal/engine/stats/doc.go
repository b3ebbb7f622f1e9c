// Package stats measures a member for its status and its metrics. [Member] has the counters, and a
// [Meter] exports them to OpenTelemetry.
//
// OpenTelemetry's SDK limits the series of each instrument in a scope, and merges all further ones.
// The program sets that limit, and this library cannot raise it. Every 200 members therefore get an
// instrumentation scope of their own (registry.go).
package stats
