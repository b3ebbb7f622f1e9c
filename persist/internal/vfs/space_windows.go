package vfs

import (
	"os"

	"golang.org/x/sys/windows"
)

// Space implements [Volume]. Both figures respect the quota of the user.
func (OS) Space(dir string) (Space, error) {
	var totalBytes, freeBytes uint64
	path, err := windows.UTF16PtrFromString(dir + `\`) // the name of a share needs the backslash
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(path, &freeBytes, &totalBytes, nil)
	}
	if err != nil {
		return Space{}, &os.PathError{Op: "GetDiskFreeSpaceEx", Path: dir, Err: err}
	}
	return spaceOf(totalBytes, freeBytes, 1), nil
}
