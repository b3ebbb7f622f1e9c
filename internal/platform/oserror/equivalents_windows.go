package oserror

import (
	"syscall"

	"golang.org/x/sys/windows"
)

// equivalents maps the Unix codes that this module checks to the codes that Windows returns in
// their place.
var equivalents = map[syscall.Errno][]syscall.Errno{
	syscall.EADDRINUSE:   {windows.WSAEADDRINUSE},
	syscall.ECONNREFUSED: {windows.WSAECONNREFUSED, windows.ERROR_CONNECTION_REFUSED},
	syscall.ECONNRESET:   {windows.WSAECONNRESET, windows.ERROR_NETNAME_DELETED},
	syscall.EPIPE:        {windows.WSAECONNABORTED},

	syscall.EDQUOT: {windows.ERROR_DISK_QUOTA_EXCEEDED},
	syscall.EINVAL: {windows.ERROR_INVALID_FUNCTION, windows.ERROR_INVALID_PARAMETER},
	syscall.EMFILE: {windows.ERROR_TOO_MANY_OPEN_FILES, windows.WSAEMFILE},
	syscall.ENOSPC: {windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL},
	syscall.EROFS:  {windows.ERROR_WRITE_PROTECT},
	syscall.EIO: {
		windows.ERROR_CRC, windows.ERROR_DEVICE_HARDWARE_ERROR, windows.ERROR_FILE_CORRUPT,
		windows.ERROR_IO_DEVICE, windows.ERROR_READ_FAULT, windows.ERROR_SECTOR_NOT_FOUND,
	},
}
