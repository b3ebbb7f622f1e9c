// Package syntax reads the tokens of the default encoding: JSON, with signs and notes.
package syntax
