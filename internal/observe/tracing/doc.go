// Package tracing makes the OpenTelemetry spans of requests.
//
// A request gets a span only within a trace: its context, or the message of its actor, has a
// sampled span. So the library needs no option for tracing, its own background requests make no
// spans, and a request outside of a trace costs one lookup in its context.
//
// Commands and results are the users' data, and the text of an error may quote them. A span
// therefore has only names, numbers and the codes of errors.
package tracing
