// Package fsync syncs a file in the cheapest way that a log could use.
package fsync
