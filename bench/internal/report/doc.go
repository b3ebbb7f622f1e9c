// Package report turns measurements into tables for a terminal or a page, the chart, and the
// headline figures of the project's README. It also stores a [Report] as JSON, so that -show can
// repeat it.
package report
