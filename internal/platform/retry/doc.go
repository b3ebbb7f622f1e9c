// Package retry provides the pauses between the attempts of an operation.
package retry
