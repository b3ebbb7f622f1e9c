// Package logging connects hclog, which raftactor uses, and slog, which Proto.Actor uses.
package logging
