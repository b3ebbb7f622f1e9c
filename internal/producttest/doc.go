// Package producttest tests the public API in the simulation of package simtest.
package producttest
