// Package foreign stands in for the containers of other modules in the codec's tests, which
// declare it a module of its own.
package foreign
