// Package remotetest tests package remote from outside, with members and clients. It has only
// tests.
//
// These tests import the layers above package remote. If they were in the same directory as its
// internal tests, Go would compile all those layers a second time.
package remotetest
