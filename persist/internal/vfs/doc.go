// Package vfs abstracts the file operations of the store, so that tests can use a file system that
// tears writes, loses syncs and fails.
package vfs
