// Package stats measures a member for its status and its metrics. [Member] has the counters, and a
// [Meter] exports them to OpenTelemetry.
package stats
