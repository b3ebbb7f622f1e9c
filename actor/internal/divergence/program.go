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

// program returns a checksum that identifies the running executable. The checksum covers the build
// information and the start of the file, where Go stores a build ID that depends on the code.
var program = sync.OnceValue(func() uint32 {
	start := make([]byte, 32<<10)
	if path, err := os.Executable(); err == nil {
		if f, err := descriptors.Open(os.Open, path); err == nil {
			// If the read fails, the checksum still covers the build information.
			_, _ = io.ReadFull(f, start)
			_ = f.Close()
		}
	}
	info, _ := debug.ReadBuildInfo()
	return crc32.Checksum(fmt.Append(start, info), crc32.MakeTable(crc32.Castagnoli))
})
