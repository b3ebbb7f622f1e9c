// Package meter measures and profiles the process that it runs in.
package meter
