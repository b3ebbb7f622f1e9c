package divergence

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"
	"sync"

	"example.com/raftactor/internal/platform/descriptors"
)

// program identifies the version of this program. The build ID is at the start of an executable
// file, and depends on the contents of the program.
var program = sync.OnceValue(func() uint32 {
	start := make([]byte, 32<<10)
	if path, err := os.Executable(); err == nil {
		if f, err := descriptors.Open(os.Open, path); err == nil {
			_, _ = io.ReadFull(f, start) // the build information remains if this fails
			_ = f.Close()
		}
	}
	info, _ := debug.ReadBuildInfo()
	return crc32.Checksum(fmt.Append(start, info), crc32.MakeTable(crc32.Castagnoli))
})
