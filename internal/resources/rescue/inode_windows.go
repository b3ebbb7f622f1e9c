package rescue

import (
	"os"
	"syscall"
)

// inodeOf returns the index that identifies a file on its volume, or zero.
func inodeOf(name string) uint64 {
	file, err := os.Open(name)
	if err != nil {
		return 0
	}
	defer file.Close()
	var info syscall.ByHandleFileInformation
	_ = syscall.GetFileInformationByHandle(syscall.Handle(file.Fd()), &info) // on error, zero
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
}
