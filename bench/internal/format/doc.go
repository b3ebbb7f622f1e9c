// Package format writes the numbers and the tables of a report.
package format
