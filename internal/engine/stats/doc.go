// Package stats measures a member for its status and its metrics. [Member] contains the counters,
// and a [Meter] exports them to OpenTelemetry.
//
// OpenTelemetry's SDK limits the number of time series for each instrument in an instrumentation
// scope, and merges all further series into one. The program sets that limit, and this library
// cannot raise it. Every 200 members therefore get an instrumentation scope of their own
// (registry.go).
//
// # Known gaps
//
//   - If several actor systems share a meter provider, and one has more than 200 members, a group
//     that moves between them can have its counters in two scopes. That fails the scrape of an
//     exporter without scope labels.
package stats
