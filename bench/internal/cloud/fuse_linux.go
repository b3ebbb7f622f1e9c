package cloud

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// fuseRequestBytesMax bounds a request or a reply, with its headers.
const fuseRequestBytesMax = requestKiBMax<<10 + pageBytes

// volumeFiles is a FUSE file system in which each number names a file. Each opening of a file
// creates an empty volume, which lasts until the file is closed.
//
// go-fuse only decodes and encodes the messages. Its own server replies when a method returns, so
// each request would have to sleep on a goroutine, with the imprecision of Go's timers.
type volumeFiles struct {
	// RawFileSystem rejects all other requests. So a volume has no shortcut for writing zeros.
	fuse.RawFileSystem

	protocol   *fuse.ProtocolServer
	model      Model
	volumes    map[uint64]openVolume // by file handle
	lastHandle uint64
	due        time.Time // of the reply to the current request
	reply      []byte
}

type openVolume struct {
	memory   *sparseMemory
	throttle *throttle
}

// newFUSEMount returns the server's end of a new file system, and its root. The mount is attached
// to no directory, so it ends when its root and its files are closed.
func newFUSEMount() (device, root *os.File, err error) {
	// The runtime must not poll the device, as it would after os.OpenFile.
	fd, err := unix.Open(fuseDevice, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("opening %s: %w", fuseDevice, err)
	}
	device = os.NewFile(uintptr(fd), fuseDevice)
	mount, err := mountFUSE(fd)
	if err != nil {
		device.Close()
		return nil, nil, fmt.Errorf("mounting FUSE: %w", err)
	}
	return device, os.NewFile(uintptr(mount), "the FUSE mount"), nil
}

func mountFUSE(device int) (mount int, err error) {
	config, err := unix.Fsopen("fuse", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return 0, err
	}
	defer unix.Close(config)
	for key, value := range map[string]string{
		"fd": strconv.Itoa(device), "rootmode": "40000", "user_id": "0", "group_id": "0",
	} {
		if err := unix.FsconfigSetString(config, key, value); err != nil {
			return 0, err
		}
	}
	if err := unix.FsconfigSetFlag(config, "allow_other"); err != nil {
		return 0, err
	}
	if err := unix.FsconfigCreate(config); err != nil {
		return 0, err
	}
	return unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, unix.MOUNT_ATTR_NOATIME)
}

func newVolumeFiles(m Model) *volumeFiles {
	f := &volumeFiles{
		RawFileSystem: fuse.NewDefaultRawFileSystem(), model: m,
		volumes: map[uint64]openVolume{}, reply: make([]byte, fuseRequestBytesMax),
	}
	f.protocol = fuse.NewProtocolServer(f, &fuse.MountOptions{
		MaxWrite: requestKiBMax << 10,
		// Only the throttles may limit the requests in flight.
		MaxBackground: 1 << 15, ExtraCapabilities: fuse.CAP_ASYNC_DIO,
	})
	return f
}

// handle executes a request. It returns the reply, which may be empty, and the time to send it. The
// reply is valid until the next call.
func (f *volumeFiles) handle(now time.Time, request []byte) ([]byte, time.Time, error) {
	f.due = now
	size, status := f.protocol.HandleRequest([][]byte{request}, [][]byte{f.reply})
	if !status.Ok() {
		return nil, now, fmt.Errorf("decoding a FUSE request: %v", status)
	}
	return f.reply[:size], f.due, nil
}

// attributesValidity keeps the kernel from asking again.
const attributesValidity = 365 * 24 * time.Hour

func (f *volumeFiles) attributesOf(node uint64) fuse.Attr {
	if node == fuse.FUSE_ROOT_ID {
		return fuse.Attr{Ino: node, Mode: unix.S_IFDIR | 0o700, Nlink: 1}
	}
	size := uint64(f.model.volumeBytes())
	return fuse.Attr{Ino: node, Mode: unix.S_IFREG | 0o600, Nlink: 1, Size: size}
}

// Lookup implements [fuse.RawFileSystem].
func (f *volumeFiles) Lookup(
	_ <-chan struct{}, _ *fuse.InHeader, name string, out *fuse.EntryOut,
) fuse.Status {
	number, err := strconv.ParseUint(name, 10, 32)
	if err != nil {
		return fuse.ENOENT
	}
	out.NodeId = fuse.FUSE_ROOT_ID + 1 + number
	out.Attr = f.attributesOf(out.NodeId)
	out.SetEntryTimeout(attributesValidity)
	out.SetAttrTimeout(attributesValidity)
	return fuse.OK
}

// GetAttr implements [fuse.RawFileSystem].
func (f *volumeFiles) GetAttr(
	_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut,
) fuse.Status {
	out.Attr = f.attributesOf(in.NodeId)
	out.SetTimeout(attributesValidity)
	return fuse.OK
}

// Open implements [fuse.RawFileSystem].
func (f *volumeFiles) Open(_ <-chan struct{}, _ *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	newMemory := newSparseMemory
	if f.model.FileGiB > 0 {
		newMemory = newFileMemory
	}
	memory, err := newMemory(f.model.volumeBytes())
	if err != nil {
		return fuse.ToStatus(err)
	}
	f.lastHandle++
	f.volumes[f.lastHandle] = openVolume{memory, newThrottle(f.model.Volume)}
	out.Fh, out.OpenFlags = f.lastHandle, fuse.FOPEN_DIRECT_IO|fuse.FOPEN_PARALLEL_DIRECT_WRITES
	return fuse.OK
}

// Release implements [fuse.RawFileSystem].
func (f *volumeFiles) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	f.volumes[in.Fh].memory.free()
	delete(f.volumes, in.Fh)
}

// Read implements [fuse.RawFileSystem].
func (f *volumeFiles) Read(
	_ <-chan struct{}, in *fuse.ReadIn, _ []byte,
) (fuse.ReadResult, fuse.Status) {
	volume, size := f.volumes[in.Fh], int(in.Size)
	if !volume.memory.contains(in.Offset, size) {
		return nil, fuse.EINVAL
	}
	f.due = volume.throttle.admit(f.due, size)
	return fuse.ReadResultData(volume.memory.read(in.Offset, size)), fuse.OK
}

// Write implements [fuse.RawFileSystem].
func (f *volumeFiles) Write(
	_ <-chan struct{}, in *fuse.WriteIn, data []byte,
) (uint32, fuse.Status) {
	volume := f.volumes[in.Fh]
	if !volume.memory.contains(in.Offset, len(data)) {
		return 0, fuse.EINVAL
	}
	f.due = volume.throttle.admit(f.due, len(data))
	volume.memory.write(in.Offset, data)
	return uint32(len(data)), fuse.OK
}
