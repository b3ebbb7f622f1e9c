// Package digest has the checksums from which hashes and fingerprints are built. They are the same
// in all processes.
package digest
