package disk

// A Cache simulates a page cache: it tracks the changes that a power loss would discard. Each
// method that takes a function calls it to make its change. Package cachetest contains the
// implementation.
type Cache interface {
	// File returns the file or the directory at a path.
	File(path string) *CachedFile
	// Created records that a file is new.
	Created(path string)
	Overwrite(f *CachedFile, from, to int64, write func() error) error
	Remove(path string, remove func() error) error
	Rename(oldPath, newPath string, rename func() error) error
	// Sync makes the earlier changes of f durable, if sync succeeds.
	Sync(f *CachedFile, sync func() error) error
	// LossCount returns the number of power losses so far.
	LossCount() int
}

// A CachedFile identifies a file or a directory, even after it was renamed.
type CachedFile struct {
	// Path is empty after the removal. The cache owns it.
	Path string
}

// CacheOf returns the cache of a disk that can lose power, or nil.
func CacheOf(d Disk) Cache {
	if d, ok := d.(ProcessDisk); ok {
		return d.Cache()
	}
	return nil
}
