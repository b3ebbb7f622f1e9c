// Package remotetest tests package remote from outside, with members and clients. It has only
// tests.
//
// They import the layers above package remote. Beside its internal tests, they would make Go
// compile all those layers a second time.
package remotetest
