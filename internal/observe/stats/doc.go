// Package stats measures a member for its status and its metrics. [Member] contains the counters,
// and a [Meter] exports them to OpenTelemetry.
//
// OpenTelemetry's SDK limits the number of time series for each instrument in an instrumentation
// scope, and merges all further series into one. The program sets that limit, and this library
// cannot raise it. Every 200 members therefore get an instrumentation scope of their own
// (registry.go).
//
// # Special series of raftactor.problem
//
// A failed member keeps only two series until it is closed: raftactor.problem with the kind
// STOPPED, and raftactor.role with 0.
//
// While full disks make a group reject commands, all its members export DISK_FULL. A member whose
// own disk has space adds disk="other". Ignore those series to find the full disks.
//
// # Known gaps
//
//   - If several actor systems share a meter provider, and one has more than 200 members, a group
//     that moves between them can have its counters in two scopes. That fails the scrape of an
//     exporter without scope labels.
//   - The SDK never drops the series of a counter or a histogram. If a process creates and deletes
//     thousands of groups, the SDK may therefore merge the counters and histograms of new groups.
//     Gauges, including raftactor.problem, are not affected.
package stats
