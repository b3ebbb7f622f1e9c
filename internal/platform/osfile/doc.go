// Package osfile provides the file operations for which package os behaves differently on Unix and
// Windows. On Unix, each one is the plain call of package os.
//
// Windows differs in three ways. It syncs a directory only through a handle that may change the
// directory. It neither renames nor removes an open file, unless every handle has allowed that. And
// it reserves some names. persist/FORMAT.md describes the consequences for a store.
package osfile
