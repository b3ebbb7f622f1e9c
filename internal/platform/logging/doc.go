// Package logging connects hclog, which the public configurations take, and slog, which the library
// and Proto.Actor use inside. A logger of [NewLogger] never holds up its caller.
package logging
